#include "actors/net/tls_acceptor.hpp"

#include <sys/socket.h>
#include <sys/timerfd.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <exception>
#include <system_error>
#include <utility>

namespace kiwi {

namespace {
constexpr PollSet::Tag kHandshakeTimer = 0;
constexpr std::size_t kHandshakeReadBytes = 8 << 10;

/// A handshake record of version 3.x, x above 0. A peer's frame that began so would claim over 64 KiB, and a
/// Hello has at most 4.
constexpr std::size_t kTellingBytes = 3;
bool begins_with_tls(std::string_view bytes) { return bytes.starts_with("\x16\x03") && bytes[2] != 0; }
}  // namespace

TlsAcceptor::TlsAcceptor(caf::actor_system& system, Options options)
    : clock_(system.clock()),
      options_(std::move(options)),
      timer_(::timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC)) {
  if (!timer_ || !sockets_.add(timer_.fd(), kHandshakeTimer, EPOLLIN))
    throw std::system_error(errno, std::generic_category(), "timerfd");
  sockets_.start(system, [this] { look(); });
}

void TlsAcceptor::add(OwnedSocket socket, std::size_t room) {
  while (handshakes_.size() >= room + kSpareConnections) fail(least_promising(), "too many connections");
  const auto id = ++last_id_;
  if (!sockets_.add(socket.fd(), id, EPOLLIN))
    return;
  if (handshakes_.empty())
    run_timer(true);
  auto address = remote_address(socket.fd());
  handshakes_.emplace(id, Handshake{std::move(socket), std::move(address), now_s_});
}

/// Connections that only stay silent cost their sender nothing, so they must not displace a begun handshake.
/// Newcomers keep the spare places, or stalled handshakes could leave them no time to speak.
PollSet::Tag TlsAcceptor::least_promising() const {
  if (handshakes_.size() - begun_.size() >= kSpareConnections)
    for (const auto& [id, handshake] : handshakes_)
      if (!handshake.stream)
        return id;
  return handshakes_.begin()->first;
}

void TlsAcceptor::look() {
  const auto end = clock_.now() + kTimeSlice;
  // Neither kind may starve the other: a burst of new connections must not keep begun handshakes from ending.
  bool began_one = false;
  bool continued_one = false;
  for (const auto& event : sockets_.look()) {
    const PollSet::Tag id = event.data.u64;
    if (id == kHandshakeTimer)
      tick();
    if (!handshakes_.contains(id))
      continue;
    if (std::exchange(begun_.contains(id) ? continued_one : began_one, true) && clock_.now() >= end)
      continue;
    try {
      step(id);
    } catch (const std::exception& e) {
      if (handshakes_.contains(id))
        fail(id, e.what());
    }
  }
}

void TlsAcceptor::step(PollSet::Tag id) {
  const auto& handshake = handshakes_.at(id);
  std::array<char, kHandshakeReadBytes> buffer;
  const auto got = ::recv(handshake.socket.fd(), buffer.data(), buffer.size(), MSG_DONTWAIT);
  if (got < 0 && (errno == EAGAIN || errno == EINTR))
    return;
  if (got > 0 && handshake.stream)
    go_on(id, {buffer.data(), static_cast<std::size_t>(got)});
  else if (got > 0)
    begin(id, {buffer.data(), static_cast<std::size_t>(got)});
  else if (handshake.stream)
    fail(id, "closed by the other side");
  else
    take(id);  // a probe of the port, such as a load balancer's: not worth a line
}

void TlsAcceptor::begin(PollSet::Tag id, std::string_view bytes) {
  auto& handshake = handshakes_.at(id);
  handshake.first_bytes += bytes;
  if (handshake.first_bytes.size() < kTellingBytes)
    return;
  const auto first = std::exchange(handshake.first_bytes, {});
  if (begins_with_tls(first)) {
    if (begun_.size() >= kMostBegun)
      fail(*begun_.begin(), "too many handshakes");
    handshake.stream = options_.new_stream();
    begun_.insert(id);
    go_on(id, first);
  } else if (options_.allows_tcp) {
    complete(id, first);
  } else {
    fail(id, "plain text at a TLS port");
  }
}

void TlsAcceptor::go_on(PollSet::Tag id, std::string_view bytes) {
  auto& handshake = handshakes_.at(id);
  auto& stream = *handshake.stream;
  const auto input = stream.decode(bytes);
  const auto answer = stream.encode({});
  // A few KiB, which a new socket always takes.
  const bool sent = answer.empty() || send_now(handshake.socket.fd(), answer) == answer.size();
  if (!input)
    fail(id, stream.error());
  else if (!sent)
    fail(id, "the other side does not take the handshake");
  else if (stream.established())
    complete(id, *input);
}

void TlsAcceptor::complete(PollSet::Tag id, std::string_view input) {
  auto done = take(id);
  sockets_.remove(done.socket.fd());
  options_.accepted(
      {std::move(done.socket), std::move(done.stream).value_or(NetStream()), std::string(input)});
}

void TlsAcceptor::fail(PollSet::Tag id, std::string_view reason) {
  const auto failed = take(id);
  if (options_.log)
    options_.log->warn("event=tls_handshake_failed port={} addr={} reason=\"{}\"", options_.port,
                       failed.address, reason);
}

TlsAcceptor::Handshake TlsAcceptor::take(PollSet::Tag id) {
  begun_.erase(id);
  auto taken = std::move(handshakes_.extract(id).mapped());
  if (handshakes_.empty())
    run_timer(false);
  return taken;
}

/// Ticks that were missed do not count: while the thread stood still, no handshake could go on.
void TlsAcceptor::tick() {
  std::uint64_t ticks = 0;
  if (::read(timer_.fd(), &ticks, sizeof ticks) <= 0)
    return;
  ++now_s_;
  while (!handshakes_.empty() && now_s_ - handshakes_.begin()->second.began_s > kLimitSeconds)
    fail(handshakes_.begin()->first, "not done in time");
}

void TlsAcceptor::run_timer(bool on) {
  const timespec period{on ? 1 : 0, 0};
  const itimerspec timer{period, period};
  ::timerfd_settime(timer_.fd(), 0, &timer, nullptr);
}

}  // namespace kiwi
