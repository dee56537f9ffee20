#pragma once

// A file in the framing of RocksDB's write-ahead log, in memory, taken apart into records. Kiwi reads the
// MANIFEST with it. The file is blocks of 32 KiB; a record is one or more fragments, each with a header of
// masked CRC32C u32, length u16 and type u8 (full, first, middle, last).

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace kiwi::storage {

inline constexpr std::uint64_t kWalBlockBytes = 32768;
inline constexpr std::uint64_t kWalHeaderBytes = 7;

/// A whole, good record.
struct WalRecord {
  std::uint64_t end = 0;  // offset behind it
};

class WalFile {
 public:
  explicit WalFile(std::string_view bytes) : bytes_(bytes) {}

  /// The record that begins at `offset`, where one may begin (block fillers are skipped). Nothing: `why`
  /// says what is wrong, or is empty when the file ends there.
  std::optional<WalRecord> record_at(std::uint64_t offset, std::string& why) const;

  /// A good first fragment of any record, at any offset from `from` on.
  bool any_record_behind(std::uint64_t from) const;

 private:
  struct Fragment {
    std::uint8_t type = 0;
    std::uint64_t end = 0;
  };
  std::optional<Fragment> fragment_at(std::uint64_t offset, std::string& why) const;

  std::string_view bytes_;
};

/// Where the next fragment begins: skips the filler of a block whose rest cannot hold a header.
std::uint64_t skip_block_filler(std::uint64_t offset);

}  // namespace kiwi::storage
