#pragma once

// A value whose copies share their memory until one of them is changed.

#include <memory>

namespace kiwi::storage {

/// Copies may live in one thread at a time only.
template <class T>
class SharedValue {
 public:
  const T& operator*() const { return *value_; }
  const T* operator->() const { return value_.get(); }

  /// To be changed, apart from all copies.
  T& edit() {
    if (value_.use_count() > 1) {
      value_ = std::make_shared<T>(*value_);
    }
    return *value_;
  }

  /// Neither was changed since one was copied from the other. False says nothing.
  bool is_same_as(const SharedValue& other) const { return value_ == other.value_; }

 private:
  std::shared_ptr<T> value_ = std::make_shared<T>();
};

}  // namespace kiwi::storage
