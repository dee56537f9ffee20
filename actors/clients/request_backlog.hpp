#pragma once

// Input of one client that was read ahead while its replies wait. Many client libraries write a whole
// pipeline before they read, so both sides would wait for ever if the node did not read on. Kept in chunks:
// its memory follows what it holds, and no byte is moved.

#include <cstddef>
#include <cstdint>
#include <list>
#include <string>
#include <string_view>

namespace kiwi {

class RequestBacklog {
 public:
  static constexpr std::size_t kChunkBytes = 64 << 10;

  /// It keeps its size in `own`, and counts it into `total`. Both must live longer.
  RequestBacklog(std::uint64_t& own, std::uint64_t& total) : size_(own), total_(total) {}
  ~RequestBacklog() { total_ -= size_; }
  RequestBacklog(const RequestBacklog&) = delete;
  RequestBacklog& operator=(const RequestBacklog&) = delete;

  std::uint64_t size() const { return size_; }
  bool empty() const { return chunks_.empty(); }

  void push(std::string_view bytes);
  /// The oldest bytes, at least one. Requires !empty().
  std::string_view front() const { return std::string_view(chunks_.front()).substr(gone_); }
  /// `count` is at most front().size().
  void pop(std::size_t count);

 private:
  std::list<std::string> chunks_;  // a deque would allocate for every connection
  std::size_t gone_ = 0;           // of the first chunk
  std::uint64_t& size_;
  std::uint64_t& total_;
};

}  // namespace kiwi
