// A file is read twice: what is wrong with it is found before anything is written.

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "node/commands/import/sources.hpp"
#include "node/commands/progress.hpp"
#include "node/text.hpp"
#include "statemachine/commands/dump/payload.hpp"

namespace kiwi::migration {
namespace {

/// Stays the same file if Redis saves again meanwhile.
class RdbFile {
 public:
  explicit RdbFile(const std::string& path)
      : path_(path), file_(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK)) {
    struct stat about {};
    if (file_ < 0 || ::fstat(file_, &about) != 0)
      throw unreadable(std::strerror(errno));
    size_ = static_cast<std::uint64_t>(about.st_size);
    if (!S_ISREG(about.st_mode)) {
      ::close(file_);
      throw unreadable("it is not a regular file");
    }
  }
  RdbFile(const RdbFile&) = delete;
  RdbFile& operator=(const RdbFile&) = delete;
  ~RdbFile() { ::close(file_); }

  RdbSummary read(const std::string& doing, const TakeStep& take) const {
    RdbSummary summary;
    Progress progress(doing, size_);
    std::uint64_t at = 0;
    RdbInput input([&](std::string& buffer) {
      const auto got = append(at, size_, buffer);
      at += got;
      progress.add(got, std::to_string(summary.keys) + " keys");
      return got != 0;
    });
    read_rdb(input, summary, take);
    if (input.offset() != size_)
      throw ImportError(kExitDamaged, "the RDB file ends at offset " + std::to_string(input.offset()) +
                                          ", but more bytes follow; an AOF file cannot be imported");
    return summary;
  }

  RdbSummary check() const {
    try {
      return read("checking", [](const Step&) {});
    } catch (const ImportError& error) {
      // A corrupt byte can look like a long string or an unknown type.
      if (error.exit_code == kExitUnsupported && has_wrong_checksum())
        throw ImportError(
            kExitDamaged,
            std::string("the RDB file is truncated or corrupt, as its checksum shows: ") + error.what());
      throw;
    }
  }

 private:
  ImportError unreadable(const std::string& why) const {
    return {kExitStorageFailure, "cannot read " + printable(path_) + ": " + why};
  }

  /// Some of the bytes from `at` up to `end`; gives how many.
  std::size_t append(std::uint64_t at, std::uint64_t end, std::string& buffer) const {
    constexpr std::uint64_t kPieceBytes = 256u << 10;
    const auto before = buffer.size();
    buffer.resize(before + std::min(kPieceBytes, end - at));
    const auto got = ::pread(file_, buffer.data() + before, buffer.size() - before, static_cast<off_t>(at));
    if (got < 0)
      throw unreadable(std::strerror(errno));
    buffer.resize(before + static_cast<std::size_t>(got));
    return static_cast<std::size_t>(got);
  }

  bool has_wrong_checksum() const {
    constexpr std::uint64_t kChecksumBytes = 8;
    const auto end = size_ - kChecksumBytes;  // it has a header
    std::uint64_t computed = 0;
    std::string piece;
    for (std::uint64_t at = 0; append(at, end, piece) != 0; at += piece.size(), piece.clear())
      computed = rdb::checksum(piece, computed);
    if (append(end, size_, piece) != kChecksumBytes)
      return true;
    const auto stated = rdb::ByteReader(piece).little_endian(kChecksumBytes);
    return stated != 0 && stated != computed;
  }

  std::string path_;
  int file_;
  std::uint64_t size_ = 0;
};

}  // namespace

void import_file(const ImportArguments& arguments) {
  const RdbFile file(arguments.rdb);
  if (arguments.check)
    return print_summary("can import", file.check());
  auto target = open_target(arguments);
  const auto source = std::to_string(file.check().checksum);
  const auto status = target.status();
  // In an empty cluster nothing is left of an earlier attempt, whatever its position says.
  const bool has_keys = status.has_keys && !arguments.flush;
  const auto before = status.position.value_or(Position());
  const bool is_same = has_keys && before.source == source;
  if (is_same && before.stage == Stage::done && !arguments.merge)
    return print_line("this file is imported already; --flush or --merge imports it again");
  const bool resumes = is_same && before.stage == Stage::file;
  if (has_keys && !resumes && !arguments.merge)
    throw ImportError(kExitNotConfirmed, "the cluster has keys: --merge adds to them, --flush deletes them");
  const auto first_offset = resumes ? before.offset : 0;
  if (resumes)
    tell("resuming at offset " + std::to_string(first_offset));
  target.begin(Stage::file, source, Expiry::runs);
  if (arguments.flush)
    target.add_flush(true);
  const auto summary = file.read("importing", [&](const Step& step) {
    if (step.offset >= first_offset)
      target.add(step);
  });
  target.begin(Stage::done, source, Expiry::runs);
  target.add({});
  target.commit();
  print_summary("imported", summary);
}

}  // namespace kiwi::migration
