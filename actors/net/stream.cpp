#include "actors/net/stream.hpp"

#include <openssl/bio.h>
#include <openssl/err.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <new>
#include <stdexcept>
#include <utility>

namespace kiwi {

namespace {
// Shared by the streams of a thread, so that an idle connection holds no buffer.
thread_local std::string decrypted_bytes;
thread_local std::string encrypted_bytes;

/// Whoever asks again and again for what TLS answers by itself, a renegotiation say, and takes no answers.
constexpr std::size_t kMostUnsentAlertBytes = 1 << 10;
}  // namespace

class NetStream::Tls {
 public:
  explicit Tls(std::unique_ptr<SSL, decltype(&SSL_free)> ssl) : ssl_(std::move(ssl)) {
    auto* bio = BIO_new(bio_method());
    if (bio == nullptr)
      throw std::bad_alloc();
    BIO_set_data(bio, this);
    BIO_set_init(bio, 1);
    SSL_set_bio(ssl_.get(), bio, bio);
  }

  std::optional<std::string_view> decrypt(std::string_view wire) {
    const bool was_established = established_;
    input_ = wire;
    ERR_clear_error();
    shake_hands();
    const auto data = established_ ? read_records() : std::string_view();
    input_ = {};
    if (was_established && unsent_.size() > kMostUnsentAlertBytes)
      error_ = "too many alerts";
    return error_.empty() ? std::optional(data) : std::nullopt;
  }

  std::string_view encrypt(std::string_view data) {
    ERR_clear_error();
    shake_hands();
    encrypted_bytes.assign(std::exchange(unsent_, {}));
    if (!established_) {
      held_back_ += data;
    } else if (error_.empty()) {
      write_records(std::exchange(held_back_, {}));
      write_records(data);
    }
    return encrypted_bytes;
  }

  std::string_view finish() {
    if (established_ && error_.empty() && (SSL_get_shutdown(ssl_.get()) & SSL_SENT_SHUTDOWN) == 0)
      SSL_shutdown(ssl_.get());
    encrypted_bytes.assign(std::exchange(unsent_, {}));
    return encrypted_bytes;
  }

  bool established() const { return established_; }
  bool input_over() const { return input_over_; }
  const std::string& error() const { return error_; }

 private:
  /// Not OpenSSL's memory BIOs: they copy once more, and each keeps the largest buffer it ever needed.
  static const BIO_METHOD* bio_method() {
    static const BIO_METHOD* const method = [] {
      auto* made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "kiwi stream");
      if (made == nullptr)
        throw std::bad_alloc();
      BIO_meth_set_read_ex(made, bio_read);
      BIO_meth_set_write_ex(made, bio_write);
      BIO_meth_set_ctrl(made,
                        [](BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1L : 0L; });
      return made;
    }();
    return method;
  }

  static int bio_read(BIO* bio, char* to, std::size_t most, std::size_t* done) {
    auto& input = static_cast<Tls*>(BIO_get_data(bio))->input_;
    BIO_clear_retry_flags(bio);
    *done = input.copy(to, most);
    input.remove_prefix(*done);
    if (*done == 0)
      BIO_set_retry_read(bio);
    return *done > 0 ? 1 : 0;
  }

  static int bio_write(BIO* bio, const char* from, std::size_t size, std::size_t* done) {
    auto* tls = static_cast<Tls*>(BIO_get_data(bio));
    BIO_clear_retry_flags(bio);
    try {
      (tls->encrypting_ ? encrypted_bytes : tls->unsent_).append(from, size);
    } catch (const std::bad_alloc&) {
      return 0;  // no exception may pass through OpenSSL
    }
    *done = size;
    return 1;
  }

  void shake_hands() {
    if (established_ || !error_.empty())
      return;
    const int result = SSL_do_handshake(ssl_.get());
    established_ = result == 1;
    if (!established_ && SSL_get_error(ssl_.get(), result) != SSL_ERROR_WANT_READ)
      fail();
  }

  /// OpenSSL reads no further than the record at hand, and each read has room for a whole one. So once the
  /// input is used up it holds at most an incomplete record.
  std::string_view read_records() {
    const auto room = input_.size() + std::size_t{2} * SSL3_RT_MAX_PLAIN_LENGTH;
    decrypted_bytes.resize(std::max(decrypted_bytes.size(), room));
    std::size_t size = 0;
    while (!input_.empty() && !input_over_ && error_.empty()) {
      std::size_t got = 0;
      const int result = SSL_read_ex(ssl_.get(), decrypted_bytes.data() + size, room - size, &got);
      if (result == 1)
        size += got;
      else if (const int why = SSL_get_error(ssl_.get(), result); why == SSL_ERROR_ZERO_RETURN)
        input_over_ = true;
      else if (why != SSL_ERROR_WANT_READ)
        fail();
    }
    // OpenSSL would write nothing more until the rest has come. No known implementation splits these.
    if (error_.empty() && SSL_in_init(ssl_.get()) != 0)
      error_ = "an incomplete message after the handshake";
    return {decrypted_bytes.data(), size};
  }

  void write_records(std::string_view data) {
    if (data.empty())
      return;
    std::size_t written = 0;
    encrypting_ = true;
    const int result = SSL_write_ex(ssl_.get(), data.data(), data.size(), &written);
    encrypting_ = false;
    if (result != 1) {  // for want of memory
      fail();
      throw std::runtime_error("TLS: " + error_);
    }
  }

  void fail() {
    const char* reason = ERR_reason_error_string(ERR_peek_error());
    error_ = reason != nullptr ? reason : "the TLS session has ended";
    if (const auto verdict = SSL_get_verify_result(ssl_.get()); verdict != X509_V_OK)
      error_ += std::string(": ") + X509_verify_cert_error_string(verdict);
    ERR_clear_error();
  }

  std::unique_ptr<SSL, decltype(&SSL_free)> ssl_;
  std::string_view input_;  // within decrypt(): what OpenSSL has not read yet
  std::string unsent_;      // handshake messages and alerts, until the next encrypt()
  std::string held_back_;   // data from before the end of the handshake
  std::string error_;
  bool encrypting_ = false;
  bool established_ = false;
  bool input_over_ = false;
};

NetStream::NetStream() = default;
NetStream::NetStream(NetStream&&) noexcept = default;
NetStream& NetStream::operator=(NetStream&&) noexcept = default;
NetStream::~NetStream() = default;

NetStream::NetStream(ssl_st* ssl) {
  std::unique_ptr<SSL, decltype(&SSL_free)> owned(ssl, SSL_free);
  tls_ = std::make_unique<Tls>(std::move(owned));
}

std::optional<std::string_view> NetStream::decrypt(std::string_view wire) { return tls_->decrypt(wire); }
std::string_view NetStream::encrypt(std::string_view data) { return tls_->encrypt(data); }
std::string_view NetStream::finish() { return tls_ ? tls_->finish() : std::string_view(); }
bool NetStream::established() const { return !tls_ || tls_->established(); }
bool NetStream::got_close_notify() const { return tls_->input_over(); }
std::string NetStream::error() const { return tls_ ? tls_->error() : std::string(); }

}  // namespace kiwi
