#pragma once

// The files of a log that consists of segments: DIR/log/segment-000000000001.log and so on. A number is used
// once; the highest one is the newest.
//
// Segments that nobody needs any more are kept for the next ones: each gets the name of one and is written
// over, so the disk has no blocks to find and to forget. Many are released together, when the data is on the
// disk. Older records keep no seal under the new number (record.hpp), so nothing has to be erased first.
// Until then it is called free-000000000001.log: whatever happens to the newest segment, an old one is never
// taken for the log.

#include <rocksdb/env.h>
#include <rocksdb/file_system.h>

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace kiwi::storage {

std::string name_of_segment(std::uint64_t number);
/// Nothing: it is no name of a segment.
std::optional<std::uint64_t> number_of_segment(std::string_view name);
/// Ascending.
rocksdb::Status list_segments(rocksdb::Env& env, const std::string& dir, std::vector<std::uint64_t>& numbers);

/// The segment that is written.
class SegmentFile {
 public:
  SegmentFile(std::unique_ptr<rocksdb::FSWritableFile> file, bool used_again)
      : file_(std::move(file)), used_again_(used_again) {}

  /// Behind what was written before. Not durable yet.
  rocksdb::Status write(std::string_view record);
  rocksdb::Status sync();
  void close();
  std::uint64_t end() const { return end_; }
  bool is_used_again() const { return used_again_; }

 private:
  std::unique_ptr<rocksdb::FSWritableFile> file_;
  bool used_again_;
  std::uint64_t end_ = 0;
};

class SegmentFiles {
 public:
  /// So many are kept: all that one purge releases, with a node's default options. A file is made only when
  /// none is kept, so the log never takes more room for them than it did before a purge.
  static constexpr std::size_t kMostSpares = 16;
  /// A file of another size is not worth keeping; nor is one when less room is left on the disk than so
  /// many of them would take, and so many more for each that is kept already.
  static constexpr std::uint64_t kLeastBytes = 4u << 10;
  static constexpr std::uint64_t kMostBytes = 96u << 20;
  static constexpr std::uint64_t kRoomInFiles = 16;
  static constexpr std::uint64_t kRoomInFilesPerSpare = 4;

  /// `env` must outlive it.
  SegmentFiles(rocksdb::Env& env, std::string dir) : env_(env), dir_(std::move(dir)) {}

  /// An empty segment, whose name is durable.
  rocksdb::Status begin(std::uint64_t number, std::unique_ptr<SegmentFile>& out);
  /// Nobody needs what lies behind `end` of this one any more. A shorter one stays as it is.
  void cut(std::uint64_t number, std::uint64_t end);
  /// Of one that is not written any more: nothing of it waits in the page cache afterwards.
  rocksdb::Status sync(std::uint64_t number);
  /// Nobody needs this one any more, whatever happens.
  void release(std::uint64_t number);
  /// What is released from now on may be used again. What a start finds superfluous is not: it may hold what
  /// never reached the disk.
  void keep_released() { keeps_ = true; }
  /// Those that an earlier process kept.
  void remove_kept();
  /// Of those that this one kept, until they make up so many bytes or none is left.
  void remove_spares(std::uint64_t bytes);

  std::string path_of(std::uint64_t number) const { return dir_ + "/" + name_of_segment(number); }

 private:
  std::unique_ptr<SegmentFile> from_spare(const std::string& path);
  std::string path_of_spare(std::uint64_t number) const;
  bool is_worth_keeping(const std::string& path) const;

  rocksdb::Env& env_;
  const std::string dir_;
  std::deque<std::uint64_t> spares_;
  bool keeps_ = false;
};

}  // namespace kiwi::storage
