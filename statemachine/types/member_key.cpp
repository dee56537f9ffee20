#include "statemachine/types/member_key.hpp"

#include "statemachine/engine/data_format.hpp"
#include "statemachine/types/ordered_bytes.hpp"

namespace kiwi {

std::string member_key(std::string_view member) {
  std::string key;
  key.reserve(kMemberHashBytes + member.size());
  append_big_endian(key, data_format::key_hash(member) >> 32, kMemberHashBytes);
  key += member;
  return key;
}

std::uint64_t scan_members(const Tree& tree, std::uint64_t cursor, std::uint64_t count,
                           const std::function<void(const Tree::Cursor&)>& visit) {
  // No cursor that was given out is so large; there is nothing after it.
  if (cursor >> (8 * kMemberHashBytes) != 0)
    return 0;
  std::uint64_t visited = 0;
  std::uint64_t last_hash = 0;
  for (auto at = tree.seek(big_endian(cursor, kMemberHashBytes)); at.valid(); at.next()) {
    const auto hash = read_big_endian(at.key(), kMemberHashBytes);
    if (visited >= count && hash != last_hash)
      return hash;
    last_hash = hash;
    ++visited;
    visit(at);
  }
  return 0;
}

}  // namespace kiwi
