#include "embedding/testing/machine_support.hpp"

#include <cstddef>
#include <string_view>

#include "statemachine/simple/simple_state_machine.hpp"

namespace kiwi::conformance {

std::string why_untestable(const TestedMachine& tested) {
  if (static_cast<bool>(tested.simple) == static_cast<bool>(tested.open))
    return "a TestedMachine needs either `simple` or `open`";
  return tested.command && tested.query ? "" : "a TestedMachine needs the generators `command` and `query`";
}

Result<std::unique_ptr<StateMachine>> open_tested(const TestedMachine& tested, const MachineLocation& where) {
  if (tested.simple)
    return open_simple_machine(tested.simple, where.env, where.dir, where.initial);
  return tested.open(where);
}

std::string printable(std::string_view bytes) {
  constexpr std::size_t kShownBytes = 64;
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string text = "\"";
  for (const char c : bytes.substr(0, kShownBytes)) {
    const auto byte = static_cast<unsigned char>(c);
    if (c >= ' ' && c <= '~' && c != '"' && c != '\\')
      text += c;
    else
      text += {'\\', 'x', kDigits[byte / 16], kDigits[byte % 16]};
  }
  return text + (bytes.size() > kShownBytes ? "\"..." : "\"");
}

std::string printable(const Reply& reply) {
  if (reply.type == Reply::Type::integer || reply.type == Reply::Type::boolean)
    return std::to_string(reply.integer);
  if (reply.elements.empty())
    return reply.type == Reply::Type::nil ? "nil" : printable(reply.text.view());
  std::string text;
  for (const auto& element : reply.elements) text += (text.empty() ? "[" : ", ") + printable(element);
  return text + "]";
}

}  // namespace kiwi::conformance
