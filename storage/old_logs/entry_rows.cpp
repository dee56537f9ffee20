#include "storage/old_logs/entry_rows.hpp"

#include <utility>

#include "storage/fs/little_endian.hpp"
#include "storage/old_logs/row_format.hpp"

namespace kiwi::storage {
namespace {

using Length = std::uint32_t;

tl::unexpected<DecodeError> bad(std::string what) { return tl::unexpected(DecodeError{std::move(what)}); }

}  // namespace

RowEntries::RowEntries(std::string_view key, const Bytes& value)
    : key_(last_index_of_key(key)), is_run_(is_run_key(key)), value_(value), rest_(value.view()) {}

Decoded<std::optional<Entry>> RowEntries::next() {
  if (key_ == Index()) {
    return bad("entries begin with index 1");
  }
  if (is_run_) {
    return next_of_run();
  }
  if (before_ != Index()) {
    return std::optional<Entry>();
  }
  auto entry = decode_entry(value_);
  if (!entry) {
    return tl::unexpected(entry.error());
  }
  if (entry->id.index != key_) {
    return bad("the entry there is that of index " + to_string(entry->id.index));
  }
  before_ = key_;
  return std::optional(std::move(*entry));
}

Decoded<std::optional<Entry>> RowEntries::next_of_run() {
  if (before_ == Index()) {
    if (rest_.empty()) {
      return bad("an empty row of entries");
    }
    if (static_cast<std::uint8_t>(rest_[0]) != kRunVersion) {
      return bad("unknown version of a row of entries");
    }
    rest_.remove_prefix(1);
  }
  if (rest_.empty() && before_ == key_) {
    return std::optional<Entry>();
  }
  if (rest_.size() < sizeof(Length)) {
    return bad("a row of entries ends before entry " + to_string(key_));
  }
  const auto length = load_little<Length>(rest_.data());
  rest_.remove_prefix(sizeof(Length));
  if (length > rest_.size()) {
    return bad("an entry longer than its row");
  }
  auto entry = decode_entry(value_.window(rest_.substr(0, length)));
  if (!entry) {
    return tl::unexpected(entry.error());
  }
  rest_.remove_prefix(length);
  const auto index = entry->id.index;
  if (index > key_ || (before_ == Index() ? index == Index() : index != before_ + 1)) {
    return bad("the entry there is that of index " + to_string(index));
  }
  before_ = index;
  return std::optional(std::move(*entry));
}

}  // namespace kiwi::storage
