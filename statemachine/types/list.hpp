#pragma once

// A list. Its tree has empty keys: an element's index is its rank, so an insertion renumbers nothing.

#include <cstdint>
#include <string_view>

#include "statemachine/transaction/collection.hpp"

namespace kiwi {

class List {
 public:
  static constexpr auto kType = data_format::ValueType::list;

  explicit List(Collection& collection) : elements_(collection.tree()) {}

  std::uint64_t size() const { return elements_.size(); }
  /// The cursor's value is the element.
  Tree::Cursor at(std::uint64_t index) const { return elements_.at(index); }
  void insert(std::uint64_t index, std::string_view element) { elements_.insert_at(index, element); }
  void push_back(std::string_view element) { insert(size(), element); }
  void set(std::uint64_t index, std::string_view element) { elements_.replace_at(index, element); }
  void erase(std::uint64_t index, std::uint64_t count = 1) { elements_.erase_range(index, count); }

 private:
  Tree& elements_;
};

}  // namespace kiwi
