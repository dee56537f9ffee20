#pragma once

// Work at the two ends of a list, with its notifications: what the blocking commands share with the others.

#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "statemachine/commands/common/handler.hpp"

namespace kiwi {

enum class ListEnd : std::uint8_t { left, right };

/// LEFT or RIGHT, else a syntax error.
ListEnd to_list_end(std::string_view word);

/// One after the other. Gives the new length.
std::uint64_t push_elements(Transaction& tx, std::string_view key, ListEnd end,
                            std::span<const Bytes> elements);
/// At most `count`, the outermost first.
std::vector<Reply> pop_elements(Transaction& tx, std::string_view key, ListEnd end, std::uint64_t count);
/// From the list of the command's first argument to that of its second. Gives the element, or nil.
Reply move_element(Transaction& tx, const RedisCommand& command, ListEnd from, ListEnd to);

/// The arguments of LMPOP and BLMPOP.
struct ListMultiPop {
  std::span<const Bytes> keys;
  ListEnd end = ListEnd::left;
  std::uint64_t count = 1;
};
ListMultiPop to_list_multi_pop(const RedisCommand& command, std::size_t numkeys_at);
/// Pops from the first key that exists. Gives that key and an array of the elements, or a nil array.
Reply pop_from_first(Transaction& tx, const ListMultiPop& pop);

}  // namespace kiwi
