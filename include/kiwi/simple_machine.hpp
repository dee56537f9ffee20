#pragma once

// A state machine of the application's own, held in memory. It applies, queries, saves and loads; Kiwi keeps
// it on disk, purges the log, catches members up and executes each proposal at most once.
//
//   struct Counter {
//     using Command = std::variant<Add>;            // one apply() for each alternative
//     using Query = std::variant<Get>;              // one query() for each
//     std::int64_t apply(const Add& add, const kiwi::ApplyContext&) { return value += add.amount; }
//     std::int64_t query(const Get&) const { return value; }
//     void save(std::ostream& out) const { out << value; }
//     void load(std::istream& in) { in >> value; }  // called on a new Counter
//     std::int64_t value = 0;
//   };
//   options.make_machine = kiwi::simple_machine<Counter>();
//
// Commands, queries and replies are any types that kiwi/serialization.hpp takes.
//
// Determinism. The same commands must give the same state and replies on every member: use no clock but
// ApplyContext::now_ms, no randomness, no addresses, no order of unordered containers. Digests compare what
// save() writes, so equal states should save equal bytes.
//
// Threads. One object gets one call at a time, not always on the same thread. A received snapshot is loaded
// into a second object while the first goes on.
//
// Pauses. save() writes to memory, and commands and queries wait for it. Compressing, writing and syncing
// happen in the background. A member that installs a snapshot waits for load() and the disk.
//
// Exceptions. Refuse a command by its reply. An exception from apply() may be one member's own
// (std::bad_alloc) and may leave half an update, so it stops the replica, and that state is never saved. The
// next start applies the command again: if it always throws, every member stays down until the program is
// fixed. An exception from query() fails that query. One from save() stops the replica, or fails the transfer
// that it was for. One from load() fails the open, or refuses the received snapshot.
//
// Upgrades. The log outlives the program, and names an alternative by its position. So add alternatives at
// the end, and never remove or reorder one or change its fields or its effect. Propose a new one only when
// every member knows it: a member that cannot decode a committed command stops until it is upgraded. load()
// must read what earlier versions saved.

#include <cereal/types/string.hpp>
#include <cereal/types/variant.hpp>
#include <istream>
#include <memory>
#include <ostream>
#include <string>
#include <string_view>
#include <tl/expected.hpp>
#include <utility>
#include <variant>

#include "kiwi/machine_definition.hpp"
#include "kiwi/serialization.hpp"

namespace kiwi {

template <class M>
concept SimpleMachine = requires(M& machine, const M& reader, std::ostream& out, std::istream& in) {
  std::variant_size<typename M::Command>::value;
  std::variant_size<typename M::Query>::value;
  reader.save(out);
  machine.load(in);
};

/// What machine M replies to the command C, and to the query Q. deserialize() makes it of a reply's bytes.
template <class M, class C>
using CommandReply =
    std::decay_t<decltype(std::declval<M&>().apply(std::declval<const C&>(), ApplyContext{}))>;
template <class M, class Q>
using QueryReply = std::decay_t<decltype(std::declval<const M&>().query(std::declval<const Q&>()))>;

namespace detail {

// payload:  ['C' or 'Q'][M::Command or M::Query, as in kiwi/serialization.hpp]
inline constexpr std::string_view kCommandTag = "C";
inline constexpr std::string_view kQueryTag = "Q";

template <class Variant>
tl::expected<Variant, std::string> decode_tagged(std::string_view tag, std::string_view payload) {
  if (!payload.starts_with(tag))
    return tl::unexpected<std::string>(tag == kCommandTag ? "not made by encode_command"
                                                          : "not made by encode_query");
  return deserialize<Variant>(payload.substr(tag.size()));
}

template <SimpleMachine M>
class TypedMachine final : public ByteMachine {
 public:
  template <class... Arguments>
  explicit TypedMachine(const Arguments&... arguments) : machine_(arguments...) {}

  tl::expected<std::string, std::string> apply(std::string_view payload,
                                               const ApplyContext& context) override {
    return dispatch<typename M::Command>(
        kCommandTag, payload, [&](const auto& command) { return machine_.apply(command, context); });
  }
  tl::expected<std::string, std::string> query(std::string_view payload) const override {
    return dispatch<typename M::Query>(kQueryTag, payload,
                                       [&](const auto& asked) { return machine_.query(asked); });
  }
  void save(std::ostream& out) const override { machine_.save(out); }
  void load(std::istream& in) override { machine_.load(in); }

 private:
  template <class Variant, class Handler>
  static tl::expected<std::string, std::string> dispatch(std::string_view tag, std::string_view payload,
                                                         const Handler& handler) {
    const auto request = decode_tagged<Variant>(tag, payload);
    if (!request)
      return tl::unexpected(request.error());
    return std::visit([&](const auto& alternative) { return serialize_to_string(handler(alternative)); },
                      *request);
  }

  M machine_;
};

}  // namespace detail

/// For a replica's options. Each M is constructed from copies of `arguments`.
template <SimpleMachine M, class... Arguments>
MachineDefinition simple_machine(Arguments... arguments) {
  return {
      [arguments...] { return std::make_unique<detail::TypedMachine<M>>(arguments...); },
      [](std::string_view payload) {
        return detail::decode_tagged<typename M::Command>(detail::kCommandTag, payload).map([](const auto&) {
        });
      }};
}

/// The payload of a proposal, and that of a query.
template <SimpleMachine M>
std::string encode_command(const typename M::Command& command) {
  return serialize_to_string(command, detail::kCommandTag);
}
template <SimpleMachine M>
std::string encode_query(const typename M::Query& query) {
  return serialize_to_string(query, detail::kQueryTag);
}

}  // namespace kiwi
