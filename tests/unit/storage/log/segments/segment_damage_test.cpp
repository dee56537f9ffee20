// Damage to the files of a log that consists of segments.

#include <random>

#include "storage/log/segments/segment_files.hpp"
#include "tests/unit/storage/log/damaged_log.hpp"

namespace kiwi::storage {
namespace {

using ::testing::HasSubstr;

class SegmentDamageTest : public DamagedLog {
 protected:
  /// Two openings, so there are three segments: that of the making, and half of the entries in each of the
  /// others, one write each. An opening writes the newest entry again.
  void SetUp() override {
    ASSERT_TRUE(LogStore::create(at(dir()), some_identity()));
    write_entries(1, kEntries / 2);
    write_entries(kEntries / 2 + 1, kEntries);
    image_ = std::make_unique<Image>(dir());
    wal_ = name_of_segment(3);
    ASSERT_EQ(image_->ending(".log"), wal_);
  }
};

TEST_F(SegmentDamageTest, AnUndamagedStoreIsIntact) {
  EXPECT_EQ(outcome(), Outcome::intact);
  EXPECT_EQ(torn_bytes_, 0u);
}

TEST_F(SegmentDamageTest, TheNewestWriteCutAtEveryByteIsATornTail) {
  const auto size = wal_size();
  for (std::uint64_t cut = 1; cut < kSector; cut += 7) {
    SCOPED_TRACE("cut " + std::to_string(cut));
    std::uint64_t left = 0;  // of it, without the zeroes that fill its sector
    EXPECT_EQ(after_edit(wal_,
                         [&](std::string& bytes) {
                           bytes.resize(size - cut);
                           left = bytes.find_last_not_of('\0') + 1 - (size - kSector);
                         }),
              Outcome::newest_cut);
    EXPECT_EQ(torn_bytes_, left);
    EXPECT_GT(left, 0u);
  }
  EXPECT_EQ(after_edit(wal_, [&](std::string& bytes) { bytes.resize(size - kSector); }), Outcome::newest_cut);
}

TEST_F(SegmentDamageTest, TheNewestSectorZeroedIsATornTailThatTakesOneWrite) {
  EXPECT_EQ(after_edit(wal_, [](std::string& bytes) { std::fill(bytes.end() - kSector, bytes.end(), '\0'); }),
            Outcome::newest_cut);
  EXPECT_EQ(torn_bytes_, 0u) << "zeroes at the end were written ahead, as far as anybody can tell";
}

TEST_F(SegmentDamageTest, AnEarlierSectorZeroedIsDamage) {
  for (const auto& name : {name_of_segment(2), name_of_segment(3)}) {
    const auto sectors = fs::file_size(path(name)) / kSector;
    // In the older one the newest entry does not count: it is in the next one, too.
    const auto last = name == wal_ ? sectors - 1 : sectors - 2;
    for (std::uint64_t sector = 0; sector < last; ++sector) {
      SCOPED_TRACE(name + " sector " + std::to_string(sector));
      EXPECT_EQ(
          after_edit(name,
                     [&](std::string& bytes) { bytes.replace(sector * kSector, kSector, kSector, '\0'); }),
          Outcome::refused);
      EXPECT_THAT(said_, HasSubstr(name));
    }
  }
}

TEST_F(SegmentDamageTest, AnyPartOfAnEarlierWriteDamagedIsDamageAndNamesTheIndex) {
  // The first record has entry kEntries / 2 again and may take more than one sector.
  const auto sectors = wal_size() / kSector;
  const std::uint64_t from_end = 6;  // the newest is 1
  const auto offset = (sectors - from_end) * kSector;
  const struct {
    const char* what;
    std::uint64_t offset;
  } parts[] = {{"seal of the header", 0},
               {"seal of the body", 9},
               {"serial", 16},
               {"first entry", 24},
               {"size", 33},
               {"state", 60},
               {"entry", 160},
               {"filler", 500}};
  for (const auto& part : parts) {
    for (const int bit : {0, 3, 7}) {
      SCOPED_TRACE(part.what);
      EXPECT_EQ(after_edit(wal_,
                           [&](std::string& bytes) {
                             auto& byte = bytes[offset + part.offset];
                             byte = static_cast<char>(byte ^ (1 << bit));
                           }),
                Outcome::refused);
      EXPECT_THAT(said_, HasSubstr("first bad index " + std::to_string(kEntries - from_end + 1)));
      EXPECT_THAT(said_, HasSubstr("offset " + std::to_string(offset)));
    }
  }
}

TEST_F(SegmentDamageTest, AnOldWriteInAWrongPlaceIsNoWrite) {
  const auto sectors = wal_size() / kSector;
  const auto with_old_at = [&](std::uint64_t place) {
    return after_edit(wal_, [&](std::string& bytes) {
      const auto old = bytes.substr((sectors - 8) * kSector, kSector);
      bytes.replace(place * kSector, kSector, old);
    });
  };
  EXPECT_EQ(with_old_at(sectors), Outcome::intact);
  EXPECT_EQ(with_old_at(sectors - 1), Outcome::newest_cut);
  EXPECT_EQ(with_old_at(sectors - 5), Outcome::refused);
}

TEST_F(SegmentDamageTest, ARefusalChangesNothingOnDisk) {
  ASSERT_EQ(after_edit(wal_, [](std::string& bytes) { bytes[4 * kSector + 4] ^= 1; }), Outcome::refused);
  const Image first(dir());
  ASSERT_EQ(outcome(), Outcome::refused);
  const Image second(dir());
  const auto without_lock = [](const Image& image) {
    auto files = image.files();
    std::erase_if(files, [](const auto& file) { return file.first == "KIWI-LOCK"; });
    return files;
  };
  EXPECT_EQ(without_lock(first), without_lock(second));
  auto expected = without_lock(*image_);
  for (auto& [name, bytes] : expected) {
    if (name == wal_) {
      bytes[4 * kSector + 4] ^= 1;
    }
  }
  EXPECT_EQ(without_lock(second), expected);
}

TEST_F(SegmentDamageTest, GarbageAtTheEndIsCut) {
  std::mt19937_64 random(7);
  for (const std::size_t size : {1u, 6u, 7u, 100u, 5000u, 40'000u}) {
    SCOPED_TRACE(size);
    EXPECT_EQ(after_edit(wal_,
                         [&](std::string& bytes) {
                           for (std::size_t i = 0; i < size; ++i) {
                             bytes.push_back(static_cast<char>(random() | 1));
                           }
                         }),
              Outcome::intact);
    EXPECT_EQ(torn_bytes_, size);
  }
  EXPECT_EQ(after_edit(wal_, [](std::string& bytes) { bytes.append(100'000, '\0'); }), Outcome::intact);
}

TEST_F(SegmentDamageTest, BytesAClientStoredProveNoDamage) {
  // A copy of this very log as a value, at any distance from a sector, in a write that is then torn.
  for (const std::size_t shift : {0u, 100u, 511u}) {
    image_->put_back();
    {
      const auto copy = std::string(shift, 'x') + read_file(path(wal_));
      Opened opened(at(dir()));
      ASSERT_TRUE(opened);
      ASSERT_TRUE(opened->write({append({entry(kEntries + 1, 1, copy + copy)})}));
    }
    const auto newest = Image(dir()).ending(".log");
    auto bytes = read_file(path(newest));
    bytes[bytes.size() - 5 * kSector] ^= 1;
    write_file(path(newest), bytes);
    EXPECT_EQ(outcome(), Outcome::intact);
  }
}

TEST_F(SegmentDamageTest, MissingFilesAreDamage) {
  for (const auto& name : {name_of_segment(2), std::string("KIWI-LOG")}) {
    SCOPED_TRACE(name);
    image_->put_back();
    fs::remove(path(name));
    Opened opened(at(dir()));
    EXPECT_FALSE(opened);
    EXPECT_EQ(opened.error.kind, name == "KIWI-LOG" ? StorageKind::mismatch : StorageKind::corruption);
    EXPECT_TRUE(LogStore::exists(at(dir())));
    EXPECT_FALSE(LogStore::create(at(dir()), some_identity())) << "a damaged store must not be made anew";
  }
  // Without the newest one the log ends earlier. Who knows what was applied notices.
  image_->put_back();
  fs::remove(path(wal_));
  auto options = at(dir());
  options.durable_applied = Index(kEntries);
  EXPECT_FALSE(Opened(options));
}

TEST_F(SegmentDamageTest, AFlippedBitAnywhereIsNeverFewerEntriesInSilence) {
  std::mt19937_64 random(20261224);
  int refused = 0, intact = 0, cut = 0;
  for (int i = 0; i < 400; ++i) {
    image_->put_back();
    const auto& [name, content] = image_->files()[random() % image_->files().size()];
    if (content.empty()) {
      continue;
    }
    const auto bit = random() % (content.size() * 8);
    SCOPED_TRACE(name + " bit " + std::to_string(bit));
    switch (after_edit(name, [&](std::string& bytes) {
      bytes[bit / 8] = static_cast<char>(bytes[bit / 8] ^ (1 << (bit % 8)));
    })) {
      case Outcome::refused:
        ++refused;
        break;
      case Outcome::intact:
        ++intact;
        break;
      case Outcome::newest_cut:
        ++cut;
        EXPECT_EQ(name, wal_);
        EXPECT_GE(bit / 8, content.size() - kSector) << "only the newest write may look torn";
        break;
    }
    if (HasFailure()) {
      return;
    }
  }
  std::printf("refused %d, intact %d, newest write cut %d\n", refused, intact, cut);
  EXPECT_GT(refused, 50);
}

TEST_F(SegmentDamageTest, ALogShorterThanTheAppliedStateIsDamage) {
  auto options = at(dir());
  options.durable_applied = Index(kEntries + 1);
  Opened opened(options);
  ASSERT_FALSE(opened);
  EXPECT_EQ(opened.error.kind, StorageKind::corruption);
  EXPECT_THAT(opened.error.cause, HasSubstr("first bad index " + std::to_string(kEntries + 1)));
  options.durable_applied = Index(kEntries);
  EXPECT_TRUE(Opened(options));
}

/// What holds for a plain log holds right behind a step that lets entries go, too.
struct LetGo {
  const char* name;
  LogWrite step;
  LogId begin;  // of the log, after the step
  LogId end;
};

class LogDamageBehind : public ::testing::TestWithParam<LetGo> {
 protected:
  /// Entries 1 to 9, the step, and `more` entries, one write each, all in one write-ahead-log file.
  void write_log(std::uint64_t more) {
    ASSERT_TRUE(LogStore::create(at(dir_.path()), some_identity()));
    Opened opened(at(dir_.path()));
    ASSERT_TRUE(opened) << why(opened.error);
    for (std::uint64_t i = 1; i <= 9; ++i) {
      ASSERT_TRUE(opened->write({append({entry(i)})}));
    }
    ASSERT_TRUE(opened->write({GetParam().step}));
    for (std::uint64_t i = 1; i <= more; ++i) {
      ASSERT_TRUE(opened->write({append({entry(GetParam().end.index.value + i, 2)})}));
    }
  }
  /// Edits the newest file.
  void edit(const std::function<void(std::string&)>& how) {
    const auto wal = dir_.path() + "/" + Image(dir_.path()).ending(".log");
    auto bytes = read_file(wal);
    how(bytes);
    write_file(wal, bytes);
  }
  /// The batch with the step, or with the n-th entry behind it; `from_end` counts batches.
  static void harm(std::string& bytes, std::uint64_t from_end) {
    bytes[bytes.size() - from_end * 512 + 40] ^= 1;
  }

  TempDir dir_;
};

TEST_P(LogDamageBehind, ATornStepLeavesTheLogBeforeIt) {
  write_log(0);
  edit([](std::string& bytes) { bytes.resize(bytes.size() - 100); });
  Opened opened(at(dir_.path()));
  ASSERT_TRUE(opened) << why(opened.error);
  EXPECT_GT(opened.found.torn_bytes, 0u);
  EXPECT_EQ(opened.found.purged, LogId{});
  EXPECT_EQ(opened.found.last, log_id(1, 9));
}

TEST_P(LogDamageBehind, ATornTailBehindTheStepIsCutAndTheStepStays) {
  write_log(1);
  edit([](std::string& bytes) { bytes.resize(bytes.size() - 100); });
  Opened opened(at(dir_.path()));
  ASSERT_TRUE(opened) << why(opened.error);
  EXPECT_GT(opened.found.torn_bytes, 0u);
  EXPECT_EQ(opened.found.purged, GetParam().begin);
  EXPECT_EQ(opened.found.last, GetParam().end);
  ASSERT_TRUE(opened->write({append({entry(GetParam().end.index.value + 1, 3)})}));
}

TEST_P(LogDamageBehind, DamageToTheStepOrBehindItIsRefused) {
  write_log(2);
  const Image image(dir_.path());
  for (std::uint64_t from_end = 2; from_end <= 3; ++from_end) {
    SCOPED_TRACE(from_end);
    image.put_back();
    edit([&](std::string& bytes) { harm(bytes, from_end); });
    Opened opened(at(dir_.path()));
    ASSERT_FALSE(opened);
    EXPECT_EQ(opened.error.kind, StorageKind::corruption);
    const auto first_bad = from_end == 3 ? Index(10) : GetParam().end.index + 1;
    EXPECT_THAT(opened.error.cause, HasSubstr("first bad index " + to_string(first_bad)));
  }
}

TEST_P(LogDamageBehind, ALogThatEndsBelowWhatIsAppliedIsRefused) {
  write_log(0);
  auto options = at(dir_.path());
  options.durable_applied = GetParam().end.index + 1;
  Opened opened(options);
  ASSERT_FALSE(opened);
  EXPECT_EQ(opened.error.kind, StorageKind::corruption);
}

INSTANTIATE_TEST_SUITE_P(Step, LogDamageBehind,
                         ::testing::Values(LetGo{"Purge", purge(6), log_id(1, 6), log_id(1, 9)},
                                           LetGo{"Reset", reset(2, 30), log_id(2, 30), log_id(2, 30)}),
                         [](const auto& tested) { return std::string(tested.param.name); });

}  // namespace
}  // namespace kiwi::storage
