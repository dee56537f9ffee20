#pragma once

// What lies between a connection's protocol and its socket: nothing for TCP, OpenSSL for TLS. Bytes go in and
// bytes come out; the socket is the caller's, so epoll, CAF's brokers and blocking calls use the same stream.

#include <memory>
#include <optional>
#include <string>
#include <string_view>

struct ssl_st;

namespace kiwi {

/// Over TCP, decode() and encode() return their argument. Over TLS they return a view of a buffer of the
/// thread, valid until the thread calls the same function of any stream again.
class NetStream {
 public:
  /// TCP.
  NetStream();
  /// TLS; takes `ssl` over. See TlsContext.
  explicit NetStream(ssl_st* ssl);
  NetStream(NetStream&&) noexcept;
  NetStream& operator=(NetStream&&) noexcept;
  ~NetStream();

  /// The data in these bytes from the socket. It includes every record that they complete: no data waits in
  /// the stream, so readiness of the socket alone tells when there is more. Hence it may exceed `wire` by one
  /// record of 16 KiB. Nothing: the stream has failed for good, see error().
  std::optional<std::string_view> decode(std::string_view wire) { return tls_ ? decrypt(wire) : wire; }

  /// The bytes to send for `data`; all of them must be sent, in order. Before them come those that TLS itself
  /// has to send, so call this after each decode() of the handshake, if need be without data. Data is held
  /// back until the handshake has verified the other side.
  std::string_view encode(std::string_view data) { return tls_ ? encrypt(data) : data; }

  /// The last bytes to send: close_notify, or the alert of a failure. No data may follow.
  std::string_view finish();

  /// The handshake is done.
  bool established() const;
  /// close_notify has come: the other side sends nothing more, and may still listen.
  bool input_over() const { return tls_ && got_close_notify(); }
  /// Why decode() has failed.
  std::string error() const;

 private:
  class Tls;

  std::optional<std::string_view> decrypt(std::string_view wire);
  std::string_view encrypt(std::string_view data);
  bool got_close_notify() const;

  std::unique_ptr<Tls> tls_;
};

}  // namespace kiwi
