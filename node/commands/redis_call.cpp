#include "node/commands/redis_call.hpp"

#include <netdb.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <charconv>
#include <chrono>
#include <cstring>
#include <optional>
#include <string_view>
#include <utility>

#include "actors/net/tls_context.hpp"

namespace kiwi {
namespace {

constexpr std::size_t kMostReplyBytes = 1u << 20;
constexpr int kMostNesting = 8;
constexpr std::chrono::seconds kTlsHandshakeLimit{10};

class Socket {
 public:
  explicit Socket(int file) : file_(file) {}
  ~Socket() {
    if (file_ >= 0)
      ::close(file_);
  }
  Socket(Socket&& other) noexcept : file_(std::exchange(other.file_, -1)) {}
  Socket& operator=(Socket&&) = delete;
  int file() const { return file_; }

 private:
  int file_;
};

CommandResult<Socket> connect_to(const std::string& host, std::uint16_t port) {
  const auto where = host + ":" + std::to_string(port);
  addrinfo hints{}, *found = nullptr;
  hints.ai_socktype = SOCK_STREAM;
  if (const int error = ::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &found); error != 0)
    return command_failed(kExitNoAnswer, where + ": " + ::gai_strerror(error));
  int last_error = 0;
  std::optional<Socket> connected;
  for (const auto* a = found; a != nullptr && !connected; a = a->ai_next) {
    Socket socket(::socket(a->ai_family, a->ai_socktype | SOCK_CLOEXEC, a->ai_protocol));
    if (socket.file() >= 0 && ::connect(socket.file(), a->ai_addr, a->ai_addrlen) == 0)
      connected.emplace(std::move(socket));
    else
      last_error = errno;
  }
  ::freeaddrinfo(found);
  if (!connected)
    return command_failed(kExitNoAnswer,
                          "the node does not answer at " + where + ": " + std::strerror(last_error));
  return std::move(*connected);
}

void send_all(int file, std::string_view bytes) {
  while (!bytes.empty()) {
    const auto sent = ::send(file, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent <= 0)
      return;
    bytes.remove_prefix(static_cast<std::size_t>(sent));
  }
}

/// RESP2, as far as a node answers with it here. Starts anew whenever more bytes have come.
class Reader {
 public:
  explicit Reader(std::string_view bytes) : rest_(bytes) {}
  enum class Outcome { done, more, bad };

  Outcome read(RedisAnswer& answer, int nesting = 0) {
    const auto end = rest_.find("\r\n");
    if (end == std::string_view::npos)
      return Outcome::more;
    if (end == 0 || nesting > kMostNesting)
      return Outcome::bad;
    const char type = rest_[0];
    const auto line = rest_.substr(1, end - 1);
    rest_.remove_prefix(end + 2);
    if (type == '+' || type == '-' || type == ':') {
      answer.is_error = answer.is_error || type == '-';
      answer.words.emplace_back(line);
      return Outcome::done;
    }
    long long count = 0;
    const auto [stop, error] = std::from_chars(line.data(), line.data() + line.size(), count);
    if (error != std::errc{} || stop != line.data() + line.size() ||
        count > static_cast<long long>(kMostReplyBytes))
      return Outcome::bad;
    if (type == '$')
      return text(answer, count);
    if (type != '*')
      return Outcome::bad;
    for (long long i = 0; i < count; ++i)
      if (const auto outcome = read(answer, nesting + 1); outcome != Outcome::done)
        return outcome;
    return Outcome::done;
  }

 private:
  Outcome text(RedisAnswer& answer, long long count) {
    if (count < 0) {
      answer.words.emplace_back();
      return Outcome::done;
    }
    const auto size = static_cast<std::size_t>(count);
    if (rest_.size() < size + 2)
      return Outcome::more;
    answer.words.emplace_back(rest_.substr(0, size));
    rest_.remove_prefix(size + 2);
    return Outcome::done;
  }

  std::string_view rest_;
};

CommandResult<Stream> stream_to(const std::string& host, const NodeAccess& access) {
  if (!access.tls && access.ca_cert_file.empty() && access.cert_file.empty() && access.key_file.empty())
    return Stream();
  const auto context = TlsContext::load({"--cert", access.cert_file}, {"--key", access.key_file},
                                        {{"--cacert", access.ca_cert_file}});
  if (!context)
    return command_failed(kExitUsage, context.error());
  return context->connect(host);
}

class NodeConnection {
 public:
  NodeConnection(Socket socket, Stream stream, std::string where)
      : socket_(std::move(socket)), stream_(std::move(stream)), where_(std::move(where)) {}

  CommandResult<RedisAnswer> call(const std::vector<std::string>& command,
                                  const std::function<void()>& waiting) {
    // An error of sending is met again by reading, after the alert that may explain it.
    send_all(socket_.file(), stream_.encode(resp_command(command)));
    for (std::string come;;) {
      if (const auto received = receive(come, waiting); !received)
        return tl::unexpected(received.error());
      RedisAnswer answer;
      const auto outcome = Reader(come).read(answer);
      if (outcome == Reader::Outcome::done)
        return answer;
      if (outcome == Reader::Outcome::bad || come.size() > kMostReplyBytes)
        return failed(" does not speak the Redis protocol");
    }
  }

  tl::unexpected<CommandError> failed(const std::string& what) const {
    return command_failed(kExitNoAnswer, where_ + what);
  }

 private:
  /// Appends what comes within a second.
  CommandResult<void> receive(std::string& come, const std::function<void()>& waiting) {
    if (!stream_.established() && std::chrono::steady_clock::now() - connected_ > kTlsHandshakeLimit)
      return failed(" does not answer the TLS handshake");
    pollfd ready{socket_.file(), POLLIN, 0};
    const int polled = ::poll(&ready, 1, 1000);
    if (polled < 0 && errno != EINTR)
      return command_failed(kExitNoAnswer, std::string("poll: ") + std::strerror(errno));
    if (polled <= 0) {
      if (stream_.established())
        waiting();
      return {};
    }
    char piece[4096];
    const auto got = ::recv(socket_.file(), piece, sizeof piece, 0);
    if (got <= 0)
      return failed(" closed the connection before it answered; if it uses TLS, see --tls and --cert");
    const auto data = stream_.decode({piece, static_cast<std::size_t>(got)});
    send_all(socket_.file(), stream_.encode({}));
    if (!data)
      return failed(": TLS: " + stream_.error());
    come += *data;
    return {};
  }

  Socket socket_;
  Stream stream_;
  std::string where_;
  std::chrono::steady_clock::time_point connected_ = std::chrono::steady_clock::now();
};

}  // namespace

CommandResult<RedisAnswer> redis_call(const std::string& host, std::uint16_t port, const NodeAccess& access,
                                      const std::vector<std::string>& command,
                                      const std::function<void()>& waiting) {
  auto stream = stream_to(host, access);
  if (!stream)
    return tl::unexpected(stream.error());
  auto socket = connect_to(host, port);
  if (!socket)
    return tl::unexpected(socket.error());
  NodeConnection node(std::move(*socket), std::move(*stream),
                      "the node at " + host + ":" + std::to_string(port));
  CommandResult<RedisAnswer> answer;
  if (!access.credentials.empty())
    answer = node.call(access.credentials.auth_command(), [] {});
  if (answer && (!answer->is_error || needs_no_auth(answer->words.front())))
    answer = node.call(command, waiting);
  if (answer && answer->is_error && denies_access(answer->words.front()))
    return node.failed(" denies access (see --user and REDISCLI_AUTH): " + answer->words.front());
  return answer;
}

}  // namespace kiwi
