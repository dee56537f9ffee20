// The log store on disks with 4 KiB sectors, where a power failure destroys the sector being written.

#include <map>
#include <random>

#include "log_story.hpp"
#include "storage/fs/log_files.hpp"
#include "storage/log/log_marker.hpp"
#include "storage/log/segments/record.hpp"
#include "storage/log/segments/segment_files.hpp"
#include "storage/log/verify_log.hpp"
#include "storage/testing/power_cut.hpp"

namespace kiwi::storage {
namespace {

constexpr sim::SectorModel kSmall{512, false};
constexpr sim::SectorModel kLarge{4096, true};
constexpr std::uint64_t kSegmentBytes = 20'000;

sim::SimDisk on(const sim::SectorModel& sectors, sim::SimDisk disk = {}) {
  disk.set_sectors(sectors);
  return disk;
}

std::uint32_t format_of(Node& node) { return read_marker(node.machine.env, kDir).value().format; }

std::map<std::string, std::string> segments_of(const Node& node) {
  std::map<std::string, std::string> all;
  for (const auto& [path, file] : node.machine.disk.files()) {
    if (path.ends_with(".log")) {
      all[path] = file->bytes.str();
    }
  }
  return all;
}

/// A log with what it has promised.
struct Writer {
  explicit Writer(const sim::SectorModel& sectors) : node(on(sectors), kSegmentBytes) {
    EXPECT_TRUE(node.create());
    EXPECT_TRUE(node.open());
  }
  Writer(sim::SimDisk disk, const Promise& promised)
      : node(std::move(disk), kSegmentBytes), before(promised), after(promised) {}

  void write(std::vector<LogWrite> group, std::uint16_t level) {
    for (auto& step : group) {
      step.feature_level = level;
      after.apply(step);
    }
    const auto written = node.store().write(group);
    ASSERT_TRUE(written) << why(written);
    before = after;
  }
  /// One small write each.
  void append_some(std::uint64_t count, std::uint16_t level) {
    for (; count > 0; --count) {
      write({append({entry(node.store().last().index.value + 1, 20)})}, level);
    }
  }

  Node node;
  Promise before;  // acknowledged
  Promise after;   // with the write under way
};

/// Recovers from every way in which the power can fail before each disk operation, for as long as it lives.
class PowerFailures {
 public:
  /// `twice`: and during each of those recoveries.
  explicit PowerFailures(Writer& writer, bool twice = false) : writer_(writer), twice_(twice) {
    writer.node.machine.fs->before_change([this](const std::string& operation) { now(operation); });
  }
  ~PowerFailures() { writer_.node.machine.fs->before_change({}); }
  PowerFailures(const PowerFailures&) = delete;
  PowerFailures& operator=(const PowerFailures&) = delete;

  void now(const std::string& operation) {
    const auto& disk = writer_.node.machine.disk;
    sim::for_each_power_cut(disk, sim::CrashProfile::hostile, twice_ ? 6 : 12, [&](const sim::PowerCut& cut) {
      destroyed += std::ranges::any_of(cut.files, [](const auto& f) { return f.destroyed.has_value(); });
      EXPECT_EQ(sim::parse_power_cut(to_string(cut)), cut);
      if (const auto loss = recover(sim::apply(disk, cut).image); !loss.empty()) {
        losses.push_back("before " + operation + ", " + to_string(cut) + ": " + loss);
      }
    });
  }

  std::vector<std::string> losses;
  std::uint64_t destroyed = 0;

 private:
  std::string recover(sim::SimDisk image) {
    Writer next(std::move(image), writer_.before);
    next.after = writer_.after;
    if (has_padded_record(next.node) && format_of(next.node) != 6) {
      return "a record of format 6 under an older marker";
    }
    std::optional<PowerFailures> again;
    if (twice_ && format_of(next.node) == 6) {
      again.emplace(next);
    }
    if (!next.node.open()) {
      return why(next.node.opened->error);
    }
    if (again && !again->losses.empty()) {
      return again->losses.front();
    }
    const auto loss = difference(next.node, next.before);
    return loss.empty() || difference(next.node, next.after).empty() ? "" : loss;
  }

  /// At the start of a segment. The tests write only small entries before the switch.
  static bool has_padded_record(Node& node) {
    const auto salt = read_marker(node.machine.env, kDir).value().salt;
    for (const auto& [path, bytes] : segments_of(node)) {
      RecordPlace place{salt, number_of_segment(path.substr(path.rfind('/') + 1)).value_or(0), 0};
      const auto header = header_at(bytes, place);
      if (header && header->record_bytes() == 4096) {
        return true;
      }
    }
    return false;
  }

  Writer& writer_;
  bool twice_;
};

using ::testing::IsEmpty;

TEST(LargeSectors, Format5LosesAcknowledgedWrites) {
  Writer log(kLarge);
  PowerFailures failures(log);
  log.append_some(4, kBaseFeatureLevel);
  EXPECT_THAT(failures.losses, ::testing::Not(IsEmpty()));
}

TEST(LargeSectors, Format6KeepsEveryAcknowledgedWrite) {
  Writer log(kLarge);
  PowerFailures failures(log);
  std::uint64_t groups = 0;
  for (const auto& group : long_story()) {
    log.write(group, kFeatureLevel3);
    if (++groups == 10) {
      ASSERT_TRUE(log.node.open());
    }
  }
  EXPECT_TRUE(std::ranges::any_of(log.node.machine.disk.files(), [](const auto& named) {
    return named.second->written_over.has_value();
  })) << "no segment was reused";
  EXPECT_THAT(failures.losses, IsEmpty());
  EXPECT_GT(failures.destroyed, 100u);
}

TEST(LargeSectors, TheSwitchAndTheRecoveryFromItLoseNothing) {
  // The old segment ends at every place within a sector, and at its end.
  for (std::uint64_t older = 1; older <= 8; ++older) {
    Writer log(kLarge);
    log.append_some(older, kBaseFeatureLevel);
    PowerFailures failures(log, true);
    log.append_some(2, kFeatureLevel3);
    EXPECT_THAT(failures.losses, IsEmpty()) << older;
    EXPECT_GT(failures.destroyed, 0u);
  }
}

TEST(LargeSectors, NoTruncationOfFormat5OutlastsTheSwitch) {
  Writer log(kLarge);
  log.append_some(4, kBaseFeatureLevel);
  ASSERT_TRUE(log.node.open());
  PowerFailures before(log);
  log.node.machine.fs->before_change({});
  before.now("the switch");
  ASSERT_THAT(before.losses, ::testing::Not(IsEmpty())) << "recovery has cut within a sector";
  log.append_some(1, kFeatureLevel3);
  PowerFailures failures(log);
  log.append_some(1, kFeatureLevel3);
  EXPECT_THAT(failures.losses, IsEmpty());
}

TEST(LargeSectors, ALogThatComesFromSmallSectorsIsSafeFromItsFirstRecoveryOn) {
  Writer small(kSmall);
  small.append_some(4, kFeatureLevel3);
  Writer log(on(kLarge, small.node.machine.disk.after_power_failure({.zeroes_ahead = 8192})), small.before);
  PowerFailures failures(log);
  ASSERT_TRUE(log.node.open());
  // A restarted node may not know yet that the activation is committed.
  log.append_some(3, kBaseFeatureLevel);
  EXPECT_THAT(failures.losses, IsEmpty());
  EXPECT_GT(failures.destroyed, 0u);
}

TEST(LogFormat6, OnlyActivationOnLargeSectorsChangesTheSegments) {
  const auto segments = [](const sim::SectorModel& sectors, std::uint16_t level, std::uint32_t format) {
    Writer log(sectors);
    for (const auto& group : story()) {
      log.write(group, level);
    }
    log.append_some(3, level);
    EXPECT_TRUE(log.node.open());
    EXPECT_EQ(format_of(log.node), format);
    return segments_of(log.node);
  };
  const auto released = segments(kSmall, kBaseFeatureLevel, 5);
  EXPECT_TRUE(segments(kLarge, kBaseFeatureLevel, 5) == released);
  EXPECT_TRUE(segments(kSmall, kFeatureLevel3, 6) == released);
  EXPECT_FALSE(segments(kLarge, kFeatureLevel3, 6) == released);
}

TEST(LogFormat6, TheSwitchIsNotMadeInline) {
  Writer log(kLarge);
  auto step = append(1, 1);
  step.feature_level = kFeatureLevel3;
  const auto operations = log.node.machine.fs->operations();
  EXPECT_FALSE(log.node.store().write_at_once({step}).has_value());
  EXPECT_EQ(log.node.machine.fs->operations(), operations);
  log.write({step}, kFeatureLevel3);
  step.entries = {entry(2)};
  EXPECT_TRUE(log.node.store().write_at_once({step}).has_value());
}

TEST(LogFormat6, AFailedSwitchPoisonsTheStoreAndIsMadeAgain) {
  for (const auto op : {sim::DiskOp::create, sim::DiskOp::append, sim::DiskOp::sync, sim::DiskOp::rename,
                        sim::DiskOp::sync_dir}) {
    SCOPED_TRACE(to_string(op));
    Writer log(kLarge);
    log.append_some(3, kBaseFeatureLevel);
    log.node.machine.fs->inject({op, 1, false, false, ""});
    auto step = vote(30, 1);
    step.feature_level = kFeatureLevel3;
    EXPECT_FALSE(log.node.store().write({step}));
    EXPECT_TRUE(log.node.store().poisoned());
    ASSERT_TRUE(log.node.open());
    EXPECT_EQ(difference(log.node, log.before), "");
    log.append_some(1, kFeatureLevel3);
    EXPECT_EQ(format_of(log.node), 6u);
  }
}

TEST(LogFormat6, MixedLogsAreReadScrubbedAndVerifiedOnAnyDisk) {
  for (std::uint32_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE(seed);
    std::minstd_rand random(seed);
    auto log = std::make_unique<Writer>(kLarge);
    for (std::uint64_t i = 1; i <= 60; ++i) {
      const auto level = i > seed ? kFeatureLevel3 : kBaseFeatureLevel;
      // Values of zeroes look like padding.
      log->write({append({entry(i, 1, std::string(1 + random() % (i % 3 == 0 ? 9000 : 400), '\0'))})}, level);
      if (random() % 4 == 0) {
        log->write({vote(i, 1)}, level);
      }
      if (random() % 10 == 0) {
        log = std::make_unique<Writer>(
            on(random() % 2 == 0 ? kSmall : kLarge, log->node.machine.disk.after_kill()), log->before);
        ASSERT_TRUE(log->node.open());
      }
    }
    for (int steps = 0; log->node.store().scrub_figures().rounds == 0; ++steps) {
      ASSERT_LT(steps, 1000);
      ASSERT_TRUE(log->node.store().scrub(1500));
    }
    const auto report = verify_log(log->node.options, {});
    EXPECT_EQ(report.format, 6u);
    EXPECT_TRUE(report.findings.empty());
    ASSERT_TRUE(log->node.open());
    EXPECT_EQ(difference(log->node, log->before), "");
  }
}

TEST(LogFormat6, AZeroedRecordIsNotTakenForPadding) {
  Writer log(kLarge);
  log.append_some(4, kFeatureLevel3);
  auto [path, bytes] = std::pair<std::string, std::string>(*segments_of(log.node).rbegin());
  log.node.machine.disk.replace(path, bytes.replace(4096, 4096, 4096, '\0'));
  EXPECT_THAT(why(log.node.store().read(Index(1), Index(4), ~std::uint64_t{0})),
              ::testing::HasSubstr("first bad index 2"));
  ASSERT_FALSE(log.node.open());
  EXPECT_EQ(log.node.opened->error.kind, StorageKind::corruption);
}

/// A real file system with preallocation, which the simulated one lacks.
TEST(LargeSectors, TheSwitchDoesNotCutTheOldSegmentWithinASector) {
  struct Large : rocksdb::FileSystemWrapper, SectorSource {
    Large() : FileSystemWrapper(real_log_files()) {}
    const char* Name() const override { return "Large"; }
    std::uint64_t reported_sector_bytes(const std::string&) const override { return 4096; }
  };
  const TempDir dir;
  const auto env = rocksdb::NewCompositeEnv(std::make_shared<Large>());
  auto options = at(dir.path());
  options.env = env.get();
  ASSERT_TRUE(LogStore::create(options, some_identity()));
  {
    const Opened log(options);
    ASSERT_TRUE(log->write({append(1, 1)}));
    auto step = append(2, 2);
    step.feature_level = kFeatureLevel3;
    ASSERT_TRUE(log->write({step}));
  }
  EXPECT_EQ(std::filesystem::file_size(options.dir + "/" + name_of_segment(2)) % 4096, 0u);
  EXPECT_EQ(std::filesystem::file_size(options.dir + "/" + name_of_segment(3)), 4096u);
  EXPECT_EQ(Opened(options).found.last, log_id(1, 2));
}

}  // namespace
}  // namespace kiwi::storage
