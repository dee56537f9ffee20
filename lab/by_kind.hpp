#pragma once

// A fault of a link that has a value for each kind of message, as `drop ... kind=vote` sets it.

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "lab/chance.hpp"

namespace kiwi::lab {

/// A message meets both the value of its kind and that of "any".
template <class Value>
class ByKind {
 public:
  /// Replaces the value of this kind only. Value{} ends the fault; for "any", that of every kind.
  void set(const std::string& kind, const Value& value) {
    if (value != Value{})
      values_[kind] = value;
    else if (kind == "any")
      values_.clear();
    else
      values_.erase(kind);
  }
  /// Value{}: none is set.
  Value of(std::string_view kind) const {
    const auto found = values_.find(kind);
    return found == values_.end() ? Value{} : found->second;
  }
  bool empty() const { return values_.empty(); }
  friend bool operator==(const ByKind&, const ByKind&) = default;

 private:
  std::map<std::string, Value, std::less<>> values_;
};

/// Whether a message of this kind is hit. Draws only if it can be.
inline bool hits(const ByKind<double>& odds, std::string_view kind, ChanceStream& chance) {
  const double any = odds.of("any");
  const double own = odds.of(kind);
  return (any > 0 && happens(chance.next(), any)) || (own > 0 && happens(chance.next(), own));
}

}  // namespace kiwi::lab
