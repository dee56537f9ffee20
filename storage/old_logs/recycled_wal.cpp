#include "storage/old_logs/recycled_wal.hpp"

#include <rocksdb/file_system.h>

#include <algorithm>
#include <bit>
#include <cstring>
#include <optional>
#include <string_view>
#include <utility>

#include "messages/codec.hpp"
#include "storage/db/wal_file.hpp"
#include "storage/fs/little_endian.hpp"

namespace kiwi::storage {
namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;
using rocksdb::Slice;

constexpr std::size_t kSector = kSectorBytes;
constexpr std::string_view kMagic = "KIWI-WAL";
constexpr std::size_t kHeaderBytes = 32;
constexpr std::size_t kReadBytes = 64u << 10;

void store(char* to, std::uint64_t value) {
  for (int i = 0; i < 8; ++i, value >>= 8) to[i] = static_cast<char>(value);
}

struct Header {
  std::uint64_t number = 0;
  std::uint64_t salt = 0;
};

void encode(const Header& header, char* to) {
  std::memcpy(to, kMagic.data(), kMagic.size());
  store(to + 8, header.number);
  store(to + 16, header.salt);
  store(to + 24, checksum64({to, 24}));
}

std::optional<Header> decode(std::string_view from) {
  if (from.size() < kHeaderBytes || !from.starts_with(kMagic) ||
      load_little<std::uint64_t>(from.data() + 24) != checksum64(from.substr(0, 24))) {
    return std::nullopt;
  }
  return Header{load_little<std::uint64_t>(from.data() + 8), load_little<std::uint64_t>(from.data() + 16)};
}

/// Takes the salt away. `offset`: of the first byte.
void salted(const char* from, std::size_t bytes, std::uint64_t offset, std::uint64_t salt, char* to) {
  static_assert(std::endian::native == std::endian::little);
  const auto word = std::rotr(salt, static_cast<int>(8 * (offset % 8)));
  std::size_t i = 0;
  for (; i + 8 <= bytes; i += 8) {
    std::uint64_t piece = 0;
    std::memcpy(&piece, from + i, 8);
    piece ^= word;
    std::memcpy(to + i, &piece, 8);
  }
  for (; i < bytes; ++i) {
    to[i] = static_cast<char>(from[i] ^ static_cast<char>(word >> (8 * (i % 8))));
  }
}

std::uint64_t end_word(std::uint64_t salt, std::uint64_t offset) {
  char text[16];
  store(text, salt);
  store(text + 8, offset);
  return checksum64({text, sizeof(text)});
}

constexpr std::size_t kHeaderInEnd = 256;  // place in the sector

void put_end(const Header& header, std::uint64_t offset, char* sector) {
  const auto word = end_word(header.salt, offset);
  for (std::size_t i = 0; i < kSector; i += 8) store(sector + i, word);
  encode(header, sector + kHeaderInEnd);
}

bool is_end(const Header& header, std::uint64_t offset, const char* sector) {
  // Its first words are equal; those of most sectors differ.
  if (std::memcmp(sector, sector + 8, 8) != 0) {
    return false;
  }
  char end[kSector];
  put_end(header, offset, end);
  return std::memcmp(sector, end, kSector) == 0;
}

/// Appends to `bytes` until it has `size`, or the file ends.
IOStatus read_up_to(std::size_t size, rocksdb::FSSequentialFile& file, const IOOptions& options,
                    std::string& bytes, IODebugContext* debug) {
  auto have = bytes.size();
  bytes.resize(size);
  while (have < size) {
    Slice read;
    if (auto status = file.Read(size - have, options, &read, bytes.data() + have, debug); !status.ok()) {
      return status;
    }
    if (read.empty()) {
      break;
    }
    if (read.data() != bytes.data() + have) {
      std::memmove(bytes.data() + have, read.data(), read.size());
    }
    have += read.size();
  }
  bytes.resize(have);
  return IOStatus::OK();
}

class RecycledReader : public rocksdb::FSSequentialFile {
 public:
  /// `file` stands behind the header.
  RecycledReader(std::unique_ptr<rocksdb::FSSequentialFile> file, const Header& header)
      : file_(std::move(file)), header_(header) {}

  IOStatus Read(std::size_t n, const IOOptions& options, Slice* result, char* scratch,
                IODebugContext* debug) override {
    std::size_t done = 0;
    while (done < n) {
      if (at_ == piece_.size()) {
        if (auto status = next_piece(options, debug); !status.ok()) {
          return status;
        }
        if (piece_.empty()) {
          break;
        }
      }
      const auto some = std::min(n - done, piece_.size() - at_);
      std::memcpy(scratch + done, piece_.data() + at_, some);
      done += some;
      at_ += some;
    }
    *result = Slice(scratch, done);
    return IOStatus::OK();
  }
  IOStatus Skip(std::uint64_t n) override {
    std::string skipped(std::min<std::uint64_t>(n, kReadBytes), '\0');
    for (Slice read; n > 0; n -= read.size()) {
      auto status = Read(std::min<std::uint64_t>(n, skipped.size()), {}, &read, skipped.data(), nullptr);
      if (!status.ok() || read.empty()) {
        return status;
      }
    }
    return IOStatus::OK();
  }

 private:
  /// Whole sectors, but at the end of the file. Empty: it ends here.
  IOStatus next_piece(const IOOptions& options, IODebugContext* debug) {
    offset_ += piece_.size();
    at_ = 0;
    piece_.clear();
    if (ended_) {
      return IOStatus::OK();
    }
    if (auto status = read_up_to(kReadBytes, *file_, options, piece_, debug); !status.ok()) {
      piece_.clear();
      return status;
    }
    auto size = piece_.size();
    ended_ = size < kReadBytes;
    for (std::size_t sector = 0; sector + kSector <= size; sector += kSector) {
      if (is_end(header_, offset_ + sector, piece_.data() + sector)) {
        ended_ = true;
        size = sector;
      }
    }
    piece_.resize(size);
    salted(piece_.data(), size, offset_, header_.salt, piece_.data());
    return IOStatus::OK();
  }

  std::unique_ptr<rocksdb::FSSequentialFile> file_;
  const Header header_;
  std::string piece_;
  std::uint64_t offset_ = 0;  // of the piece
  std::size_t at_ = 0;        // in the piece
  bool ended_ = false;
};

class EmptyFile : public rocksdb::FSSequentialFile {
 public:
  IOStatus Read(std::size_t, const IOOptions&, Slice* result, char* scratch, IODebugContext*) override {
    *result = Slice(scratch, 0);
    return IOStatus::OK();
  }
  IOStatus Skip(std::uint64_t) override { return IOStatus::OK(); }
};

/// What `path` holds, whose number is `number`: a file that was recycled, under that number, as it was
/// written; under another number nothing. Any other file as it is. Corruption: it was recycled, but its
/// beginning is damaged.
IOStatus read_wal(rocksdb::FileSystem& files, const std::string& path, std::uint64_t number,
                  const rocksdb::FileOptions& options, std::unique_ptr<rocksdb::FSSequentialFile>* out,
                  IODebugContext* debug) {
  std::unique_ptr<rocksdb::FSSequentialFile> file;
  if (auto status = files.NewSequentialFile(path, options, &file, debug); !status.ok()) {
    return status;
  }
  std::string bytes;
  if (auto status = read_up_to(kSector, *file, options.io_options, bytes, debug); !status.ok()) {
    return status;
  }
  if (const auto header = decode(bytes)) {
    if (header->number == number) {
      *out = std::make_unique<RecycledReader>(std::move(file), *header);
    } else {
      *out = std::make_unique<EmptyFile>();
    }
    return IOStatus::OK();
  }
  // The usual file begins with a good record. Another one is new or torn, or a recycled one that is damaged.
  if (auto status = read_up_to(kWalBlockBytes, *file, options.io_options, bytes, debug); !status.ok()) {
    return status;
  }
  while (!WalFile(bytes).begins_well() && !bytes.empty()) {
    for (std::size_t sector = 0; sector + kSector <= bytes.size(); sector += kSector) {
      const auto header = decode(std::string_view(bytes).substr(sector + kHeaderInEnd, kHeaderBytes));
      if (header && header->number == number) {
        return IOStatus::Corruption(path,
                                    "the beginning of a write-ahead-log file that was used again is damaged");
      }
    }
    bytes.clear();
    if (auto status = read_up_to(kReadBytes, *file, options.io_options, bytes, debug); !status.ok()) {
      return status;
    }
  }
  return files.NewSequentialFile(path, options, out, debug);
}

class AsWritten : public rocksdb::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;
  const char* Name() const override { return "KiwiWalsAsWritten"; }
  IOStatus NewSequentialFile(const std::string& path, const rocksdb::FileOptions& options,
                             std::unique_ptr<rocksdb::FSSequentialFile>* out,
                             IODebugContext* debug) override {
    const auto number = number_of_wal(path);
    return number ? read_wal(*target(), path, *number, options, out, debug)
                  : target()->NewSequentialFile(path, options, out, debug);
  }
};

/// RocksDB takes its files from the Env's file system.
class AsWrittenEnv : public rocksdb::EnvWrapper {
 public:
  explicit AsWrittenEnv(rocksdb::Env& base) : EnvWrapper(&base) {
    file_system_ = std::make_shared<AsWritten>(base.GetFileSystem());
  }
  const char* Name() const override { return "KiwiWalsAsWrittenEnv"; }
};

}  // namespace

std::unique_ptr<rocksdb::Env> with_wals_as_written(rocksdb::Env& base) {
  return std::make_unique<AsWrittenEnv>(base);
}

}  // namespace kiwi::storage
