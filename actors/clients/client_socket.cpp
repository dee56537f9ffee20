#include "actors/clients/client_socket.hpp"

#include <sys/epoll.h>
#include <sys/socket.h>

#include <cerrno>
#include <utility>

#include "messages/assert.hpp"

namespace kiwi {

const std::uint32_t ClientSocket::kReading = EPOLLIN;

namespace {

ConnectionFacts facts_of(int fd, const RedisOptions& options) {
  ConnectionFacts facts;
  facts.address = remote_address(fd);
  facts.local_address = options.bind_address + ":" + std::to_string(options.port);
  facts.fd = fd;
  return facts;
}

bool comes_later() { return errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR; }

}  // namespace

ClientSocket::ClientSocket(ClientHost& host, OwnedSocket socket, std::shared_ptr<RedisShared> shared)
    : host_(host),
      socket_(std::move(socket)),
      connection_(*this, shared, facts_of(socket_.fd(), shared->options)) {}

void ClientSocket::wait_for(std::uint32_t events) {
  if (!ended_ && std::exchange(waits_for_, events) != events)
    host_.wait_for(socket_.fd(), connection_.id(), events);
}

void ClientSocket::ready(std::uint32_t events, std::span<char> buffer) {
  const bool broken = (events & (EPOLLERR | EPOLLHUP)) != 0;
  if (!broken && (events & EPOLLOUT) != 0)
    write_on();
  // Only when it sends on: most clients wait for their answers, which saves two system calls a turn.
  if (connection_.full() && (events & EPOLLIN) != 0)
    wait_for(waits_for_ & ~std::uint32_t{EPOLLIN});
  if (!ended_ && (waits_for_ & EPOLLIN) != 0 && (broken || (events & EPOLLIN) != 0))
    read(buffer, broken);  // finds out what is broken, behind what came before
  else if (broken)
    end();
}

void ClientSocket::read(std::span<char> buffer, bool broken) {
  KIWI_ASSERT(!buffer.empty(), "to read nothing looks like the end");
  const auto got = ::recv(socket_.fd(), buffer.data(), buffer.size(), MSG_DONTWAIT);
  if (got > 0) {
    connection_.received({buffer.data(), static_cast<std::size_t>(got)});
  } else if (got == 0 && !broken) {
    input_over_ = true;  // `printf ... | nc -N` still listens
    connection_.input_over();
  } else if (got == 0 || !comes_later()) {
    end();
  }
  if (input_over_ || (connection_.full() && !connection_.waits_for_turn()))
    wait_for(waits_for_ & ~std::uint32_t{EPOLLIN});
}

void ClientSocket::room() {
  if (!input_over_)
    wait_for(waits_for_ | EPOLLIN);
}

std::size_t ClientSocket::write(std::string_view bytes) {
  if (ended_)
    return bytes.size();
  const auto sent = unsent_.empty() ? send_now(socket_.fd(), bytes) : 0;
  if (sent < bytes.size()) {
    unsent_.push(bytes.substr(sent));
    wait_for(waits_for_ | EPOLLOUT);  // an error that send_now met comes back with it
  }
  return sent;
}

void ClientSocket::write_on() {
  const auto sent = send_now(socket_.fd(), unsent_.front());
  unsent_.pop(sent);
  if (unsent_.empty())
    wait_for(waits_for_ & ~std::uint32_t{EPOLLOUT});
  connection_.transferred(sent);
}

void ClientSocket::hang_up() { ::shutdown(socket_.fd(), SHUT_RDWR); }

void ClientSocket::end() {
  if (std::exchange(ended_, true))
    return;
  // What nobody reads here would make the kernel take back the last replies, if it is still there at the
  // close.
  constexpr int kMostReads = 64;
  char ignored[4096];
  ::shutdown(socket_.fd(), SHUT_WR);
  int reads = 0;
  while (::recv(socket_.fd(), ignored, sizeof ignored, MSG_DONTWAIT) > 0 && ++reads < kMostReads) {
  }
  host_.ended(connection_.id());
}

}  // namespace kiwi
