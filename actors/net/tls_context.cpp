#include "actors/net/tls_context.hpp"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <new>
#include <system_error>

namespace kiwi {
namespace {

template <class T>
using OpenSslPtr = std::unique_ptr<T, void (*)(T*)>;
template <class T>
using Loaded = tl::expected<T, std::string>;

constexpr std::uintmax_t kMostPemBytes = 4 << 20;
/// Of the chain that the other side may send before anything is known of it.
constexpr long kMostChainBytes = 32 << 10;

template <class T>
T* allocated(T* object) {
  if (object == nullptr)
    throw std::bad_alloc();
  return object;
}

tl::unexpected<std::string> bad_file(const PemFile& file, const std::string& why) {
  ERR_clear_error();
  return tl::unexpected(file.flag + " " + file.path + ": " + why);
}

std::string openssl_reason() {
  const char* reason = ERR_reason_error_string(ERR_peek_last_error());
  return reason != nullptr ? reason : "OpenSSL gives no reason";
}

/// OpenSSL's own callback would prompt on the terminal. Sets the bool at `asked`, if there is one.
int give_no_passphrase(char*, int, int, void* asked) {
  if (asked != nullptr)
    *static_cast<bool*>(asked) = true;
  return -1;
}

/// Regular files only: a pipe could block, and has nothing for a second reading.
Loaded<OpenSslPtr<BIO>> open_pem(const PemFile& file) {
  std::error_code error;
  const auto status = std::filesystem::status(file.path, error);
  if (error)
    return bad_file(file, error.message());
  if (!std::filesystem::is_regular_file(status))
    return bad_file(file, "not a regular file");
  if (std::filesystem::file_size(file.path, error) > kMostPemBytes)
    return bad_file(file, "larger than 4 MiB");
  OpenSslPtr<BIO> bio(BIO_new_file(file.path.c_str(), "r"), BIO_free_all);
  if (!bio)
    return bad_file(file, std::generic_category().message(ERR_GET_REASON(ERR_peek_error())));
  return bio;
}

/// At least one.
Loaded<std::vector<OpenSslPtr<X509>>> read_certificates(const PemFile& file) {
  const auto bio = open_pem(file);
  if (!bio)
    return tl::unexpected(bio.error());
  std::vector<OpenSslPtr<X509>> all;
  while (auto* next = PEM_read_bio_X509_AUX(bio->get(), nullptr, give_no_passphrase, nullptr))
    all.emplace_back(next, X509_free);
  if (ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE)
    return bad_file(file,
                    "certificate " + std::to_string(all.size() + 1) + " is corrupt: " + openssl_reason());
  if (all.empty())
    return bad_file(file, "no PEM certificate in it");
  ERR_clear_error();
  return all;
}

Loaded<void> use_certificate(SSL_CTX* context, const PemFile& file) {
  const auto chain = read_certificates(file);
  if (!chain)
    return tl::unexpected(chain.error());
  auto* own = chain->front().get();
  if (X509_cmp_current_time(X509_get0_notAfter(own)) <= 0)
    return bad_file(file, "the certificate has expired");
  if (SSL_CTX_use_certificate(context, own) != 1)
    return bad_file(file, openssl_reason());
  for (std::size_t i = 1; i < chain->size(); ++i)
    if (SSL_CTX_add1_chain_cert(context, (*chain)[i].get()) != 1)
      return bad_file(file, openssl_reason());
  return {};
}

Loaded<void> use_key(SSL_CTX* context, const PemFile& file, const PemFile& cert) {
  const auto bio = open_pem(file);
  if (!bio)
    return tl::unexpected(bio.error());
  bool encrypted = false;
  const OpenSslPtr<EVP_PKEY> key(PEM_read_bio_PrivateKey(bio->get(), nullptr, give_no_passphrase, &encrypted),
                                 EVP_PKEY_free);
  if (!key)
    return bad_file(file, encrypted ? "the key is encrypted; decrypt it with `openssl pkey`"
                                    : "no PEM private key in it");
  if (X509_check_private_key(SSL_CTX_get0_certificate(context), key.get()) != 1)
    return bad_file(file, "the key does not match the first certificate in " + cert.path);
  if (SSL_CTX_use_PrivateKey(context, key.get()) != 1)
    return bad_file(file, openssl_reason());
  return {};
}

Loaded<void> trust(SSL_CTX* context, std::vector<PemFile> files) {
  std::erase_if(files, [](const PemFile& file) { return file.path.empty(); });
  if (files.empty())
    SSL_CTX_set_default_verify_paths(context);
  for (const auto& file : files) {
    const auto cas = read_certificates(file);
    if (!cas)
      return tl::unexpected(cas.error());
    for (const auto& ca : *cas)
      if (X509_STORE_add_cert(SSL_CTX_get_cert_store(context), ca.get()) != 1)
        return bad_file(file, openssl_reason());
  }
  // Else a peers' CA could not be trusted without its root, and so without the clients' CA beside it.
  X509_STORE_set_flags(SSL_CTX_get_cert_store(context), X509_V_FLAG_PARTIAL_CHAIN);
  return {};
}

std::shared_ptr<SSL_CTX> new_context() {
  std::shared_ptr<SSL_CTX> shared(allocated(SSL_CTX_new(TLS_method())), SSL_CTX_free);
  auto* context = shared.get();
  if (SSL_CTX_get_min_proto_version(context) < TLS1_2_VERSION)  // the system's policy may ask for more
    SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
  SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_TICKET | SSL_OP_NO_COMPRESSION);
  // The client chooses the group, and a finite-field one would cost the IO thread tens of milliseconds.
  SSL_CTX_set1_groups_list(context, "X25519:P-256:P-384");
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(context, 0);
  // The chain is sent as the file has it. OpenSSL would build one from the CAs in every handshake.
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
  SSL_CTX_set_max_cert_list(context, kMostChainBytes);
  return shared;
}

void expect_host(SSL* ssl, const std::string& host) {
  if (X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), host.c_str()) == 1)
    return;
  if (SSL_set1_host(ssl, host.c_str()) != 1)
    throw std::bad_alloc();
  SSL_set_tlsext_host_name(ssl, host.c_str());  // only a hint, for proxies
}

}  // namespace

tl::expected<TlsContext, std::string> TlsContext::load(const PemFile& cert, const PemFile& key,
                                                       const std::vector<PemFile>& cas) {
  if (cert.path.empty() != key.path.empty())
    return tl::unexpected(cert.flag + " and " + key.flag + " must be given together");
  ERR_clear_error();
  TlsContext made;
  made.context_ = new_context();
  auto* context = made.context_.get();
  Loaded<void> loaded;
  if (!cert.path.empty())
    loaded = use_certificate(context, cert).and_then([&] { return use_key(context, key, cert); });
  if (loaded)
    loaded = trust(context, cas);
  if (!loaded)
    return tl::unexpected(loaded.error());
  return made;
}

NetStream TlsContext::accept(TlsAuthClients auth) const {
  auto* ssl = allocated(SSL_new(context_.get()));
  const int required = auth == TlsAuthClients::yes ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0;
  SSL_set_verify(ssl, auth == TlsAuthClients::no ? SSL_VERIFY_NONE : SSL_VERIFY_PEER | required, nullptr);
  SSL_set_accept_state(ssl);
  return NetStream(ssl);
}

NetStream TlsContext::connect(const std::string& host) const {
  auto* ssl = allocated(SSL_new(context_.get()));
  NetStream stream(ssl);
  SSL_set_verify(ssl, SSL_VERIFY_PEER, nullptr);
  SSL_set_connect_state(ssl);
  if (!host.empty())
    expect_host(ssl, host);
  return stream;
}

std::string TlsContext::own_certificate_problem() const {
  auto* context = context_.get();
  STACK_OF(X509)* chain = nullptr;
  SSL_CTX_get0_chain_certs(context, &chain);
  for (const char* purpose : {"ssl_server", "ssl_client"}) {
    const OpenSslPtr<X509_STORE_CTX> check(allocated(X509_STORE_CTX_new()), X509_STORE_CTX_free);
    if (X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(context), SSL_CTX_get0_certificate(context),
                            chain) != 1 ||
        X509_STORE_CTX_set_default(check.get(), purpose) != 1)
      return openssl_reason();
    if (X509_verify_cert(check.get()) == 1)
      continue;
    const int verdict = X509_STORE_CTX_get_error(check.get());
    return verdict == X509_V_ERR_INVALID_PURPOSE ? "its key usage must allow both serverAuth and clientAuth"
                                                 : X509_verify_cert_error_string(verdict);
  }
  return {};
}

std::uint64_t TlsContext::expiry_time_s() const {
  std::tm expiry{};
  ASN1_TIME_to_tm(X509_get0_notAfter(SSL_CTX_get0_certificate(context_.get())), &expiry);
  return static_cast<std::uint64_t>(::timegm(&expiry));
}

}  // namespace kiwi
