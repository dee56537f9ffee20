#include "statemachine/commands/lists/list_ends.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include "statemachine/commands/common/arguments.hpp"
#include "statemachine/commands/common/text.hpp"
#include "statemachine/types/list.hpp"

namespace kiwi {
namespace {

std::string_view pop_event(ListEnd end) { return end == ListEnd::left ? "lpop" : "rpop"; }

/// Requires 0 < count <= list.size().
std::vector<Reply> take_elements(Transaction& tx, List& list, ListEnd end, std::uint64_t count) {
  tx.expect_values(count);
  std::vector<Reply> elements;
  elements.reserve(count);
  const bool from_right = end == ListEnd::right;
  for (auto at = list.at(from_right ? list.size() - 1 : 0);; at.step(from_right)) {
    elements.push_back(tx.bulk(at.value()));
    if (elements.size() == count)
      break;
  }
  list.erase(from_right ? list.size() - count : 0, count);
  return elements;
}

}  // namespace

ListEnd to_list_end(std::string_view word) {
  if (is_word(word, "left"))
    return ListEnd::left;
  if (!is_word(word, "right"))
    fail_syntax();
  return ListEnd::right;
}

std::uint64_t push_elements(Transaction& tx, std::string_view key, ListEnd end,
                            std::span<const Bytes> elements) {
  List list(tx.open(key, List::kType));
  for (const auto& element : elements) list.insert(end == ListEnd::left ? 0 : list.size(), element.view());
  tx.notify(EventClass::list, end == ListEnd::left ? "lpush" : "rpush", key);
  return list.size();
}

std::vector<Reply> pop_elements(Transaction& tx, std::string_view key, ListEnd end, std::uint64_t count) {
  List list(tx.open(key, List::kType));
  if (count == 0 || list.size() == 0)
    return {};
  auto elements = take_elements(tx, list, end, std::min(count, list.size()));
  tx.notify(EventClass::list, pop_event(end), key);
  return elements;
}

Reply move_element(Transaction& tx, const RedisCommand& command, ListEnd from, ListEnd to) {
  const auto source_key = command.args[1].view();
  List source(tx.open(source_key, List::kType));
  if (source.size() == 0)
    return Reply::nil();
  auto element = std::move(take_elements(tx, source, from, 1).front());
  push_elements(tx, command.args[2].view(), to, {&element.text, 1});  // its WRONGTYPE undoes the pop
  tx.notify(EventClass::list, pop_event(from), source_key);
  return element;
}

ListMultiPop to_list_multi_pop(const RedisCommand& command, std::size_t numkeys_at) {
  const auto to_positive = [](std::string_view text, std::string_view error) {
    return static_cast<std::uint64_t>(
        to_integer_in(text, 1, std::numeric_limits<std::int64_t>::max(), error));
  };
  const auto keys = to_positive(command.args[numkeys_at].view(), "ERR numkeys should be greater than 0");
  Arguments args(command, numkeys_at + 1 + keys);
  ListMultiPop pop;
  pop.end = to_list_end(args.next());
  pop.keys = std::span(command.args).subspan(numkeys_at + 1, keys);
  if (args.take("count", 1))
    pop.count = to_positive(args.next(), "ERR count should be greater than 0");
  if (!args.done())
    fail_syntax();
  return pop;
}

Reply pop_from_first(Transaction& tx, const ListMultiPop& pop) {
  for (const auto& key : pop.keys) {
    auto elements = pop_elements(tx, key.view(), pop.end, pop.count);
    if (elements.empty())
      continue;
    std::vector<Reply> parts;
    parts.reserve(2);
    parts.push_back(tx.bulk(key.view()));
    parts.push_back(tx.charged(Reply::array(std::move(elements))));
    return Reply::array(std::move(parts));
  }
  return Reply::nil_array();
}

}  // namespace kiwi
