#include "http/http_server.hpp"

#include <microhttpd.h>
#include <poll.h>
#include <pthread.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <exception>
#include <mutex>
#include <string_view>
#include <system_error>
#include <thread>
#include <utility>

namespace kiwi::http {
namespace {

using Clock = std::chrono::steady_clock;

/// After accept() has failed, for want of descriptors say. The socket stays ready meanwhile.
constexpr std::chrono::milliseconds kAcceptPause{100};
/// A new connection counts as used for so long, or busy ones would displace it before its first request.
constexpr std::chrono::seconds kHeadStart{5};
/// Without finite-field groups, with which a client chooses how dear its handshake is.
constexpr const char* kTlsPriorities = "NORMAL:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2:-GROUP-DH-ALL:-DHE-RSA";

/// Of every response. Scripts and styles come from the port's own files, and no string can become markup.
constexpr std::pair<const char*, const char*> kCommonHeaders[] = {
    {"Content-Security-Policy",
     "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
     "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'"},
    {"Cross-Origin-Resource-Policy", "same-origin"},
    {"X-Content-Type-Options", "nosniff"},
    {"Referrer-Policy", "no-referrer"},
    {"Cache-Control", "no-store"},
};

std::string header_of(MHD_Connection* connection, const char* name) {
  const char* value = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, name);
  return value != nullptr ? value : "";
}

Request read_request(MHD_Connection* connection, const char* path) {
  Request request{path};
  request.host = header_of(connection, "Host");
  request.fetch_site = header_of(connection, "Sec-Fetch-Site");
  const auto add = [](void* query, MHD_ValueKind, const char* key, const char* value) noexcept {
    static_cast<decltype(Request::query)*>(query)->emplace(key, value != nullptr ? value : "");
    return MHD_YES;
  };
  MHD_get_connection_values(connection, MHD_GET_ARGUMENT_KIND, add, &request.query);
  using Text = std::unique_ptr<char, decltype(&MHD_free)>;
  char* raw_password = nullptr;
  const Text user(MHD_basic_auth_get_username_password(connection, &raw_password), MHD_free);
  const Text password(raw_password, MHD_free);
  if (user && password)
    request.credentials = Credentials{user.get(), password.get()};
  return request;
}

MHD_Result send_response(MHD_Connection* connection, Response response) {
  const std::unique_ptr<MHD_Response, decltype(&MHD_destroy_response)> out(
      MHD_create_response_from_buffer(response.body.size(), response.body.data(), MHD_RESPMEM_MUST_COPY),
      MHD_destroy_response);
  if (!out)
    return MHD_NO;
  MHD_add_response_header(out.get(), "Content-Type", response.content_type.c_str());
  for (const auto& [name, value] : kCommonHeaders) MHD_add_response_header(out.get(), name, value);
  for (const auto& [name, value] : response.headers)
    MHD_add_response_header(out.get(), name.c_str(), value.c_str());
  return MHD_queue_response(connection, response.status, out.get());
}

}  // namespace

class HttpServer::Loop {
 public:
  Loop(std::vector<int> listening, Handler handler)
      : listening_(std::move(listening)), handler_(std::move(handler)) {}
  Loop(const Loop&) = delete;
  Loop& operator=(const Loop&) = delete;
  ~Loop();

  /// Starts to serve, or goes on with another certificate.
  tl::expected<void, std::string> serve(const std::optional<Certificate>& certificate);

 private:
  struct Client {
    Clock::time_point used;
    std::function<Response()> finish = {};            // of a DelayedResponse
    std::optional<Clock::time_point> resume_at = {};  // while the connection is suspended
  };

  MHD_Daemon* start_daemon(const std::optional<Certificate>& certificate);
  void stop_daemon();
  void run();
  int poll_timeout_ms() const;
  void accept_from(int listening);
  void displace_one();
  void resume_until(Clock::time_point time);
  MHD_Result answer(MHD_Connection* connection, const char* path);

  static void on_connection(void* loop, MHD_Connection* connection, void** context,
                            MHD_ConnectionNotificationCode code) noexcept;
  static MHD_Result on_request(void* loop, MHD_Connection* connection, const char* path, const char* method,
                               const char* version, const char* body, std::size_t* body_bytes,
                               void** context) noexcept;

  const std::vector<int> listening_;
  const Handler handler_;
  const int wake_ = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  std::atomic<bool> stopping_ = false;
  std::mutex mutex_;  // of what follows; the thread holds it unless it waits
  MHD_Daemon* daemon_ = nullptr;
  std::optional<Certificate> certificate_;
  std::map<MHD_Connection*, Client> clients_;
  Clock::time_point accepts_from_;
  std::thread thread_;
};

HttpServer::Loop::~Loop() {
  stopping_ = true;
  ::eventfd_write(wake_, 1);
  if (thread_.joinable())
    thread_.join();
  stop_daemon();
  ::close(wake_);
}

tl::expected<void, std::string> HttpServer::Loop::serve(const std::optional<Certificate>& certificate) {
  const std::lock_guard lock(mutex_);
  if (daemon_ != nullptr && certificate == certificate_)
    return {};
  auto* daemon = wake_ >= 0 ? start_daemon(certificate) : nullptr;
  if (daemon == nullptr)
    return tl::unexpected(certificate ? "the certificate or its key is of no use for HTTPS"
                                      : std::generic_category().message(errno));
  stop_daemon();
  daemon_ = daemon;
  certificate_ = certificate;
  if (!thread_.joinable())
    thread_ = std::thread([this] { run(); });
  ::eventfd_write(wake_, 1);
  return {};
}

MHD_Daemon* HttpServer::Loop::start_daemon(const std::optional<Certificate>& certificate) {
  unsigned flags = MHD_USE_EPOLL | MHD_USE_NO_LISTEN_SOCKET | MHD_ALLOW_SUSPEND_RESUME;
  std::vector<MHD_OptionItem> options = {
      {MHD_OPTION_CONNECTION_LIMIT, 2 * kMaxConnections, nullptr},  // with those that are being displaced
      {MHD_OPTION_CONNECTION_MEMORY_LIMIT, kMaxRequestBytes, nullptr},
      {MHD_OPTION_CONNECTION_TIMEOUT, kIdleSeconds, nullptr}};
  if (certificate) {
    flags |= MHD_USE_TLS;
    // The library only reads these, and only while it starts.
    options.push_back({MHD_OPTION_HTTPS_MEM_CERT, 0, const_cast<char*>(certificate->chain.c_str())});
    options.push_back({MHD_OPTION_HTTPS_MEM_KEY, 0, const_cast<char*>(certificate->key.c_str())});
    options.push_back({MHD_OPTION_HTTPS_PRIORITIES, 0, const_cast<char*>(kTlsPriorities)});
  }
  options.push_back({MHD_OPTION_END, 0, nullptr});
  return MHD_start_daemon(flags, 0, nullptr, nullptr, &on_request, this, MHD_OPTION_NOTIFY_CONNECTION,
                          &on_connection, this, MHD_OPTION_ARRAY, options.data(), MHD_OPTION_END);
}

void HttpServer::Loop::stop_daemon() {
  if (daemon_ == nullptr)
    return;
  // The library aborts if it is stopped with a suspended connection, and a run may suspend another.
  while (
      std::ranges::any_of(clients_, [](const auto& client) { return client.second.resume_at.has_value(); })) {
    resume_until(Clock::time_point::max());
    MHD_run(daemon_);
  }
  MHD_stop_daemon(std::exchange(daemon_, nullptr));
}

void HttpServer::Loop::run() {
  ::pthread_setname_np(::pthread_self(), "kiwi.http");
  std::unique_lock lock(mutex_);
  while (!stopping_) {
    std::vector<pollfd> watched = {
        {wake_, POLLIN, 0}, {MHD_get_daemon_info(daemon_, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd, POLLIN, 0}};
    const auto first_listening = watched.size();
    if (Clock::now() >= accepts_from_)
      for (const int socket : listening_) watched.push_back({socket, POLLIN, 0});
    const int timeout_ms = poll_timeout_ms();
    lock.unlock();
    ::poll(watched.data(), watched.size(), timeout_ms);
    lock.lock();
    if (eventfd_t ignored = 0; watched.front().revents != 0)
      ::eventfd_read(wake_, &ignored);
    for (auto i = first_listening; i < watched.size(); ++i)
      if (watched[i].revents != 0)
        accept_from(watched[i].fd);
    resume_until(Clock::now());
    MHD_run(daemon_);
  }
}

int HttpServer::Loop::poll_timeout_ms() const {
  using std::chrono::milliseconds;
  const auto now = Clock::now();
  auto until = accepts_from_ + kAcceptPause > now ? now + kAcceptPause : now + std::chrono::hours(1);
  if (MHD_UNSIGNED_LONG_LONG ms = 0; MHD_get_timeout(daemon_, &ms) == MHD_YES)
    until = std::min(until, now + milliseconds(ms));
  for (const auto& [connection, client] : clients_) until = std::min(until, client.resume_at.value_or(until));
  return static_cast<int>(std::chrono::ceil<milliseconds>(std::max(until, now) - now).count());
}

void HttpServer::Loop::accept_from(int listening) {
  sockaddr_storage storage{};
  socklen_t size = sizeof storage;
  auto* address = reinterpret_cast<sockaddr*>(&storage);
  const int socket = ::accept4(listening, address, &size, SOCK_CLOEXEC | SOCK_NONBLOCK);
  if (socket < 0) {
    if (errno != EAGAIN && errno != ECONNABORTED && errno != EINTR)
      accepts_from_ = Clock::now() + kAcceptPause;
    return;
  }
  if (clients_.size() >= kMaxConnections)
    displace_one();
  MHD_add_connection(daemon_, socket, address, size);  // closes it if it fails
}

void HttpServer::Loop::displace_one() {
  const auto oldest = std::ranges::min_element(
      clients_, {}, [](const auto& client) { return client.second.resume_at.value_or(client.second.used); });
  oldest->second.used = Clock::time_point::max();  // not chosen again before it is closed
  ::shutdown(MHD_get_connection_info(oldest->first, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd,
             SHUT_RDWR);
}

void HttpServer::Loop::resume_until(Clock::time_point time) {
  for (auto& [connection, client] : clients_) {
    if (client.resume_at && *client.resume_at <= time) {
      client.resume_at.reset();
      MHD_resume_connection(connection);
    }
  }
}

MHD_Result HttpServer::Loop::answer(MHD_Connection* connection, const char* path) {
  auto& client = clients_.at(connection);
  client.used = Clock::now();
  if (client.finish)
    return send_response(connection, std::exchange(client.finish, nullptr)());
  auto outcome = handler_(read_request(connection, path));
  if (auto* response = std::get_if<Response>(&outcome))
    return send_response(connection, std::move(*response));
  auto& delayed = std::get<DelayedResponse>(outcome);
  client.finish = std::move(delayed.finish);
  client.resume_at = client.used + delayed.delay;
  MHD_suspend_connection(connection);
  return MHD_YES;
}

void HttpServer::Loop::on_connection(void* loop, MHD_Connection* connection, void**,
                                     MHD_ConnectionNotificationCode code) noexcept {
  auto& clients = static_cast<Loop*>(loop)->clients_;
  if (code == MHD_CONNECTION_NOTIFY_STARTED)
    clients.emplace(connection, Client{Clock::now() + kHeadStart});
  else
    clients.erase(connection);
}

/// Called when the headers are there, for each part of a body, at the end, and after a suspension. MHD_NO
/// closes the connection, and so does a response to the first call.
MHD_Result HttpServer::Loop::on_request(void* loop, MHD_Connection* connection, const char* path,
                                        const char* method, const char*, const char*, std::size_t* body_bytes,
                                        void** context) noexcept {
  try {
    if (method != std::string_view("GET") && method != std::string_view("HEAD"))
      return send_response(
          connection,
          {.status = 405, .body = "This port is read-only.\n", .headers = {{"Allow", "GET, HEAD"}}});
    if (std::exchange(*context, loop) == nullptr)
      return MHD_YES;
    return *body_bytes == 0 ? static_cast<Loop*>(loop)->answer(connection, path) : MHD_NO;
  } catch (const std::exception&) {
    return MHD_NO;
  }
}

tl::expected<std::unique_ptr<HttpServer>, std::string> HttpServer::start(
    std::vector<int> listening, const std::optional<Certificate>& certificate, Handler handler) {
  auto loop = std::make_unique<Loop>(std::move(listening), std::move(handler));
  if (auto serving = loop->serve(certificate); !serving)
    return tl::unexpected(serving.error());
  return std::unique_ptr<HttpServer>(new HttpServer(std::move(loop)));
}

HttpServer::HttpServer(std::unique_ptr<Loop> loop) : loop_(std::move(loop)) {}
HttpServer::~HttpServer() = default;

tl::expected<void, std::string> HttpServer::replace_certificate(const Certificate& certificate) {
  return loop_->serve(certificate);
}

}  // namespace kiwi::http
