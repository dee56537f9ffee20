#pragma once

// A hash. Its tree maps member_key(field) to be16(place) | value. The place orders the fields of a small hash
// as they were added, which applications see in Redis and come to rely on. The header is be16(next place).

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>

#include "statemachine/transaction/collection.hpp"
#include "statemachine/types/member_key.hpp"

namespace kiwi {

class Hash {
 public:
  static constexpr auto kType = data_format::ValueType::hash;
  /// Up to so many fields come in the order in which they were added, unless there once were more.
  static constexpr std::uint64_t kOrderedFields = 512;

  explicit Hash(Collection& collection) : collection_(collection) {}

  std::uint64_t size() const { return fields().size(); }
  std::optional<Bytes> get(std::string_view field) const;
  /// True: the field is new.
  bool set(std::string_view field, std::string_view value);
  bool erase(std::string_view field) { return collection_.tree().erase(member_key(field)); }
  using Visitor = std::function<void(std::string_view field, std::string_view value)>;
  void for_each(const Visitor& visit) const;

  /// For scans and samples.
  const Tree& fields() const { return collection_.tree(); }
  static std::string_view field_at(const Tree::Cursor& at) { return member_of(at.key()); }
  static std::string_view value_at(const Tree::Cursor& at) { return at.value().substr(kPlaceBytes); }

 private:
  static constexpr std::size_t kPlaceBytes = 2;
  std::uint64_t take_place();

  Collection& collection_;
};

}  // namespace kiwi
