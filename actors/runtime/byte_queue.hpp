#pragma once

// Bytes that leave at the front while others come at the back. Its memory follows what it holds, also when it
// is never quite empty.

#include <cstddef>
#include <string>
#include <string_view>

namespace kiwi {

class ByteQueue {
 public:
  static constexpr std::size_t kKept = 128 << 10;  // memory that an empty queue may keep

  std::string_view front() const { return std::string_view(bytes_).substr(gone_); }
  std::size_t size() const { return bytes_.size() - gone_; }
  bool empty() const { return size() == 0; }
  std::size_t capacity() const { return bytes_.capacity(); }

  void push(std::string_view bytes) { bytes_ += bytes; }
  /// For who appends to a string. What is in it must not be touched.
  std::string& back() { return bytes_; }

  /// `count` is at most size().
  void pop(std::size_t count) {
    gone_ += count;
    if (gone_ == bytes_.size()) {
      bytes_.clear();
      gone_ = 0;
      if (bytes_.capacity() > kKept)
        bytes_.shrink_to_fit();
    } else if (gone_ >= kKept && gone_ >= size()) {  // so no byte is moved more than once on average
      bytes_.erase(0, gone_);
      gone_ = 0;
    }
  }

 private:
  std::string bytes_;
  std::size_t gone_ = 0;  // of the front of bytes_
};

}  // namespace kiwi
