#include "node/commands/redis_connection.hpp"

#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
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

class ConnectionSocket {
 public:
  explicit ConnectionSocket(int file) : file_(file) {}
  ~ConnectionSocket() {
    if (file_ >= 0)
      ::close(file_);
  }
  ConnectionSocket(ConnectionSocket&& other) noexcept : file_(std::exchange(other.file_, -1)) {}
  ConnectionSocket& operator=(ConnectionSocket&&) = delete;
  int file() const { return file_; }

 private:
  int file_;
};

namespace {

constexpr std::size_t kMostReplyBytes = 1u << 20;
constexpr int kMostNesting = 8;
constexpr std::chrono::seconds kTlsHandshakeLimit{10};

CommandResult<ConnectionSocket> connect_to(const std::string& who, const std::string& host,
                                           std::uint16_t port, std::chrono::seconds patience) {
  const auto where = host + ":" + std::to_string(port);
  addrinfo hints{}, *found = nullptr;
  hints.ai_socktype = SOCK_STREAM;
  if (const int error = ::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &hints, &found); error != 0)
    return command_failed(kExitNoAnswer, where + ": " + ::gai_strerror(error));
  int last_error = 0;
  std::optional<ConnectionSocket> connected;
  for (const auto* a = found; a != nullptr && !connected; a = a->ai_next) {
    ConnectionSocket socket(::socket(a->ai_family, a->ai_socktype | SOCK_CLOEXEC, a->ai_protocol));
    const timeval limit{patience.count(), 0};
    const int on = 1;
    ::setsockopt(socket.file(), SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit);
    ::setsockopt(socket.file(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    if (socket.file() >= 0 && ::connect(socket.file(), a->ai_addr, a->ai_addrlen) == 0)
      connected.emplace(std::move(socket));
    else
      last_error = errno == EINPROGRESS ? ETIMEDOUT : errno;
  }
  ::freeaddrinfo(found);
  if (!connected)
    return command_failed(kExitNoAnswer,
                          who + " does not answer at " + where + ": " + std::strerror(last_error));
  return std::move(*connected);
}

/// RESP2, as far as a node answers with it here. Starts anew whenever more bytes have come.
class AnswerReader {
 public:
  explicit AnswerReader(std::string_view bytes) : rest_(bytes) {}
  enum class Outcome { done, more, bad };
  std::size_t left() const { return rest_.size(); }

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

CommandResult<NetStream> stream_to(const std::string& host, const NodeAccess& access) {
  if (!access.tls && access.ca_cert_file.empty() && access.cert_file.empty() && access.key_file.empty())
    return NetStream();
  const auto context = TlsContext::load({"--cert", access.cert_file}, {"--key", access.key_file},
                                        {{"--cacert", access.ca_cert_file}});
  if (!context)
    return command_failed(kExitUsage, context.error());
  return context->connect(host);
}

}  // namespace

struct RedisConnection::State {
  ConnectionSocket socket;
  NetStream stream;
  std::string where;
  std::string input = {};
  bool has_received = false;
  std::chrono::steady_clock::time_point connected = std::chrono::steady_clock::now();
};

RedisConnection::RedisConnection(std::unique_ptr<State> state) : state_(std::move(state)) {}
RedisConnection::RedisConnection(RedisConnection&&) noexcept = default;
RedisConnection& RedisConnection::operator=(RedisConnection&&) noexcept = default;
RedisConnection::~RedisConnection() = default;

CommandResult<RedisConnection> RedisConnection::open(const std::string& who, const std::string& host,
                                                     std::uint16_t port, const NodeAccess& access,
                                                     std::chrono::seconds patience) {
  auto stream = stream_to(host, access);
  if (!stream)
    return tl::unexpected(stream.error());
  auto socket = connect_to(who, host, port, patience);
  if (!socket)
    return tl::unexpected(socket.error());
  return RedisConnection(std::make_unique<State>(
      State{std::move(*socket), std::move(*stream), who + " at " + host + ":" + std::to_string(port)}));
}

void RedisConnection::send(std::string_view bytes) {
  for (auto wire = state_->stream.encode(bytes); !wire.empty();) {
    const auto sent = ::send(state_->socket.file(), wire.data(), wire.size(), MSG_NOSIGNAL);
    if (sent > 0) {
      wire.remove_prefix(static_cast<std::size_t>(sent));
    } else if (errno != EINTR) {
      ::shutdown(state_->socket.file(), SHUT_RDWR);  // nothing may follow a part of a command
      return;
    }
  }
}

CommandResult<bool> RedisConnection::receive(std::chrono::milliseconds wait) {
  auto& stream = state_->stream;
  if (!stream.established() && std::chrono::steady_clock::now() - state_->connected > kTlsHandshakeLimit)
    return failed(" does not answer the TLS handshake");
  pollfd ready{state_->socket.file(), POLLIN, 0};
  const int polled = ::poll(&ready, 1, static_cast<int>(wait.count()));
  if (polled < 0 && errno != EINTR)
    return command_failed(kExitNoAnswer, std::string("poll: ") + std::strerror(errno));
  if (polled <= 0)
    return false;
  char piece[64u << 10];
  const auto got = ::recv(ready.fd, piece, sizeof piece, 0);
  if (got <= 0)
    return failed(state_->has_received
                      ? " closed the connection"
                      : " closed the connection before it answered; if it uses TLS, see --tls and --cert");
  const auto data = stream.decode({piece, static_cast<std::size_t>(got)});
  send({});
  if (!data)
    return failed(": TLS: " + stream.error());
  state_->input += *data;
  state_->has_received = state_->has_received || !data->empty();
  return true;
}

std::string& RedisConnection::input() { return state_->input; }

CommandResult<RedisAnswer> RedisConnection::answer(const std::function<void()>& waiting) {
  for (auto& come = state_->input;;) {
    RedisAnswer read;
    AnswerReader reader(come);
    const auto outcome = reader.read(read);
    if (outcome == AnswerReader::Outcome::done) {
      come.erase(0, come.size() - reader.left());
      return read;
    }
    if (outcome == AnswerReader::Outcome::bad || come.size() > kMostReplyBytes)
      return failed(" does not speak the Redis protocol");
    const auto received = receive(std::chrono::seconds(1));
    if (!received)
      return tl::unexpected(received.error());
    if (!*received && state_->stream.established())
      waiting();
  }
}

CommandResult<RedisAnswer> RedisConnection::call(const std::vector<std::string>& command,
                                                 const std::function<void()>& waiting) {
  send(resp_command(command));
  return answer(waiting);
}

CommandResult<RedisAnswer> RedisConnection::log_in(const Credentials& credentials,
                                                   const std::function<void()>& waiting) {
  if (credentials.empty())
    return RedisAnswer();
  auto reply = call(credentials.auth_command(), waiting);
  return reply && reply->is_error && needs_no_auth(reply->words.front()) ? RedisAnswer() : reply;
}

tl::unexpected<CommandError> RedisConnection::failed(const std::string& what) const {
  return command_failed(kExitNoAnswer, state_->where + what);
}

}  // namespace kiwi
