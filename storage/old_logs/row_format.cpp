#include "storage/old_logs/row_format.hpp"

#include "messages/assert.hpp"
#include "storage/fs/little_endian.hpp"
#include "storage/log/log_format.hpp"

namespace kiwi::storage {
namespace {

constexpr char kEntryPrefix = 'e';
constexpr char kRunPrefix = 'r';
constexpr char kBindingPrefix = 'b';

std::string key_of(char prefix, std::uint64_t number) {
  std::string key(1, prefix);
  for (int shift = 56; shift >= 0; shift -= 8) {
    key.push_back(static_cast<char>((number >> shift) & 0xff));
  }
  return key;
}

}  // namespace

std::uint32_t family_of_entries(std::uint32_t format) { return format == kOldestLogFormatVersion ? 0 : 1; }

std::string name_of_entries_family(std::uint32_t format) {
  KIWI_ASSERT(format != kOldestLogFormatVersion, "there is no family but the default one");
  return format < kFirstFormatWithRuns ? "entries" : "runs";
}

std::string key_of_entries(std::uint32_t format, Index last) {
  return key_of(format < kFirstFormatWithRuns ? kEntryPrefix : kRunPrefix, last.value);
}
bool is_entry_key(std::string_view key) { return key.size() == 9 && key[0] == kEntryPrefix; }
bool is_run_key(std::string_view key) { return key.size() == 9 && key[0] == kRunPrefix; }
bool is_entries_key(std::string_view key) { return is_entry_key(key) || is_run_key(key); }
bool is_binding_key(std::string_view key) { return key.size() == 9 && key[0] == kBindingPrefix; }

bool is_key_of_format(std::string_view key, std::uint32_t format) {
  KIWI_ASSERT(is_entries_key(key), "not the key of entries");
  return is_run_key(key) == (format >= kFirstFormatWithRuns);
}

Index last_index_of_key(std::string_view key) {
  KIWI_ASSERT(is_entries_key(key), "not the key of entries");
  std::uint64_t number = 0;
  for (const char c : key.substr(1)) {
    number = number << 8 | static_cast<unsigned char>(c);
  }
  return Index(number);
}

Decoded<PeerBinding> decode_binding(std::string_view key, std::string_view value) {
  const auto fields = unsealed(key, value);
  if (!fields) {
    return tl::unexpected(fields.error());
  }
  FieldReader in(*fields);
  PeerBinding binding;
  binding.node = NodeId(in.integer<std::uint64_t>());
  binding.instance = InstanceId(in.integer<std::uint64_t>());
  if (!in.complete() || key_of(kBindingPrefix, binding.node.value) != key) {
    return tl::unexpected(DecodeError{"malformed peer binding"});
  }
  return binding;
}

}  // namespace kiwi::storage
