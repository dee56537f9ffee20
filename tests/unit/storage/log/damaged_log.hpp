#pragma once

// Damage to the files of a log store, and what may come of it.

#include <algorithm>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "log_testing.hpp"

namespace kiwi::storage {

namespace fs = std::filesystem;

/// Remembers a directory's files and puts them back.
class Image {
 public:
  explicit Image(std::string dir) : dir_(std::move(dir)) {
    for (const auto& file : fs::directory_iterator(dir_)) {
      files_.emplace_back(file.path().filename().string(), read_file(file.path().string()));
    }
    std::sort(files_.begin(), files_.end());
  }
  void put_back() const {
    fs::remove_all(dir_);
    fs::create_directories(dir_);
    for (const auto& [name, bytes] : files_) {
      write_file(dir_ + "/" + name, bytes);
    }
  }
  const std::vector<std::pair<std::string, std::string>>& files() const { return files_; }
  std::vector<std::string> named(const std::function<bool(const std::string&)>& want) const {
    std::vector<std::string> names;
    for (const auto& [name, bytes] : files_) {
      if (want(name)) {
        names.push_back(name);
      }
    }
    return names;
  }
  std::string ending(const std::string& suffix) const {
    const auto names = named([&](const std::string& name) { return name.ends_with(suffix); });
    return names.empty() ? "" : names.back();
  }
  std::string beginning(const std::string& prefix) const {
    const auto names = named([&](const std::string& name) { return name.starts_with(prefix); });
    return names.empty() ? "" : names.back();
  }

 private:
  std::string dir_;
  std::vector<std::pair<std::string, std::string>> files_;
};

enum class Outcome { intact, newest_cut, refused };

/// The outcome must be one of three: everything is there; only the newest write is gone, which cannot be told
/// from one that was torn; or the store refuses to open and says corruption. Never fewer entries in silence.
class DamagedLog : public ::testing::Test {
 protected:
  static constexpr std::uint64_t kEntries = 30;

  std::string dir() const { return dir_.path(); }
  std::string path(const std::string& name) const { return dir() + "/" + name; }

  /// One write each, with a vote, behind one opening.
  void write_entries(std::uint64_t first, std::uint64_t last) {
    Opened opened(at(dir()));
    ASSERT_TRUE(opened) << why(opened.error);
    for (auto i = first; i <= last; ++i) {
      auto step = append({entry(i)});
      step.has_vote = true;
      step.vote = {Term(i), NodeId(1)};
      ASSERT_TRUE(opened->write({step}));
    }
  }

  /// Opens what is there now and judges it. Anything but the three outcomes fails the test.
  Outcome outcome() {
    const Image before(dir());
    Opened opened(at(dir()));
    if (!opened) {
      EXPECT_EQ(opened.error.kind, StorageKind::corruption) << why(opened.error);
      said_ = opened.error.cause;
      return Outcome::refused;
    }
    torn_bytes_ = opened.found.torn_bytes;
    const auto last = opened->last().index.value;
    EXPECT_THAT(last, ::testing::AnyOf(kEntries, kEntries - 1)) << "entries are gone in silence";
    EXPECT_EQ(opened.found.vote.term, Term(last)) << "the vote goes with the entry it was written with";
    EXPECT_EQ(opened.found.identity.node, NodeId(1));
    const auto read = opened->read(Index(1), Index(last), ~std::uint64_t{0});
    EXPECT_TRUE(read) << why(read);
    if (read) {
      EXPECT_EQ(*read, append(1, last).entries);
    }
    return last == kEntries ? Outcome::intact : Outcome::newest_cut;
  }
  Outcome after_edit(const std::string& name, const std::function<void(std::string&)>& edit) {
    image_->put_back();
    auto bytes = read_file(path(name));
    edit(bytes);
    write_file(path(name), bytes);
    return outcome();
  }

  /// Where the writes of the write-ahead log end: every one is filled up to a sector.
  std::uint64_t wal_size() const { return fs::file_size(path(wal_)); }
  static constexpr std::uint64_t kSector = 512;

  TempDir dir_;
  std::unique_ptr<Image> image_;
  std::string wal_, said_;
  std::uint64_t torn_bytes_ = 0;
};

}  // namespace kiwi::storage
