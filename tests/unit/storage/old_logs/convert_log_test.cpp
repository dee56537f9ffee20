// Logs that older programs wrote become logs of segments, or stay what they are.
//
// format-N.tar.gz is the directory of a log of format N as the last program that wrote it left it when it was
// killed: entries 1 to 1005, some of them truncated and written anew on the way, the first of them a
// membership; purged up to 940. The log of format 4 ends in a file of the write-ahead log that was another
// one before.

#include <cstdlib>
#include <random>

#include "messages/codec.hpp"
#include "storage/log/verify_log.hpp"
#include "storage/testing/power_cut.hpp"
#include "tests/unit/storage/log/damaged_log.hpp"
#include "tests/unit/storage/log/sim_node.hpp"

namespace kiwi::storage {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

constexpr std::uint64_t kPurged = 940, kLast = 1005;

Entry written_then(std::uint64_t index) {
  return index <= 1000 ? entry(index, 3, std::string(1000, static_cast<char>('a' + index % 26)))
                       : entry(index, 3);
}

class OldLog : public ::testing::TestWithParam<std::uint32_t> {
 protected:
  void SetUp() override {
    const auto name = "format-" + std::to_string(GetParam());
    const auto unpack = "tar -xzf '" KIWI_OLD_LOGS "/" + name + ".tar.gz' -C '" + dir_.path("") + "'";
    ASSERT_EQ(std::system(unpack.c_str()), 0);
    fs::rename(dir_.path(name), dir());
    image_ = std::make_unique<Image>(dir());
  }
  std::string dir() const { return dir_.path(); }

  static void expect_all(const LogStore& log, const Recovered& found) {
    EXPECT_EQ(found.identity.instance, InstanceId(77));
    EXPECT_EQ(found.identity.initial_membership, three_voters());
    EXPECT_EQ(found.vote, (Vote{Term(4), NodeId(2)}));
    EXPECT_EQ(found.purged, log_id(3, kPurged));
    EXPECT_EQ(found.last, log_id(3, kLast));
    EXPECT_THAT(found.bindings,
                ElementsAre(PeerBinding{NodeId(2), InstanceId(22)}, PeerBinding{NodeId(3), InstanceId(33)}));
    ASSERT_TRUE(found.base_membership);
    EXPECT_EQ(*found.base_membership, std::pair(log_id(1, 1), three_voters()));
    const auto entries = log.read(Index(kPurged + 1), Index(kLast), ~std::uint64_t{0});
    ASSERT_TRUE(entries) << why(entries);
    ASSERT_EQ(entries->size(), kLast - kPurged);
    for (const auto& e : *entries) {
      ASSERT_EQ(e, written_then(e.id.index.value));
    }
  }

  TempDir dir_;
  std::unique_ptr<Image> image_;
};

TEST_P(OldLog, IsConvertedWhenItIsOpened) {
  const auto seen = verify_log(at(dir()), {});
  EXPECT_FALSE(has_damage(seen.findings));
  ASSERT_TRUE(seen.recovered);
  EXPECT_EQ(seen.recovered->last, log_id(3, kLast));
  EXPECT_EQ(Image(dir()).files(), image_->files()) << "looking changes nothing";
  {
    Opened opened(at(dir()));
    ASSERT_TRUE(opened) << why(opened.error);
    EXPECT_EQ(opened.found.converted_from, GetParam());
    expect_all(*opened.store, opened.found);
    ASSERT_TRUE(opened->write({append(kLast + 1, kLast + 1, 4)}));
  }
  const Image after(dir());
  for (const auto& [name, bytes] : after.files()) {
    EXPECT_TRUE(name.starts_with("segment-") || name.starts_with("KIWI-")) << name;
  }
  Opened again(at(dir()));
  ASSERT_TRUE(again) << why(again.error);
  EXPECT_EQ(again.found.converted_from, 0u);
  EXPECT_EQ(again->last(), log_id(4, kLast + 1));
}

TEST_P(OldLog, WithAFlippedBitIsRefusedAsItIsOrLosesNothingButTheNewestWrite) {
  std::mt19937_64 random(GetParam());
  int refused = 0, converted = 0;
  for (int i = 0; i < 100; ++i) {
    image_->put_back();
    const auto& [name, content] = image_->files()[random() % image_->files().size()];
    const auto end = content.find_last_not_of('\0') + 1;
    if (end == 0 || name.starts_with("OPTIONS")) {
      continue;
    }
    const auto bit = random() % (end * 8);
    SCOPED_TRACE(name + " bit " + std::to_string(bit));
    auto bytes = content;
    bytes[bit / 8] = static_cast<char>(bytes[bit / 8] ^ (1 << (bit % 8)));
    write_file(dir() + "/" + name, bytes);
    const Image before(dir());
    Opened opened(at(dir()));
    if (opened) {
      ++converted;
      if (opened.found.vote == Vote{Term(1), NodeId(1)} || opened.found.vote == Vote{Term(2), NodeId(3)}) {
        EXPECT_GT(opened.found.torn_bytes, 0u) << "the newest write was a vote";
        opened.found.vote = {Term(4), NodeId(2)};
      }
      expect_all(*opened.store, opened.found);
    } else {
      ++refused;
      EXPECT_EQ(opened.error.kind, StorageKind::corruption) << why(opened.error);
      auto after = Image(dir()).files();
      std::erase_if(after, [](const auto& file) { return file.first == "KIWI-LOCK"; });
      EXPECT_EQ(after, before.files()) << "a refusal changes nothing";
    }
    if (HasFailure()) {
      return;
    }
  }
  std::printf("refused %d, converted %d\n", refused, converted);
  EXPECT_GT(refused, 10);
  EXPECT_GT(converted, 5);
}

/// The old log on a simulated disk, all of it durable.
void put_on_disk(Node& node, const Image& image) {
  ASSERT_TRUE(node.machine.env.CreateDirIfMissing("/node").ok());
  ASSERT_TRUE(node.machine.env.CreateDirIfMissing(kDir).ok());
  for (const auto& [name, bytes] : image.files()) {
    ASSERT_TRUE(
        rocksdb::WriteStringToFile(&node.machine.env, bytes, std::string(kDir) + "/" + name, true).ok());
  }
  for (const std::string path : {"/", "/node", kDir}) {
    node.machine.disk.sync_dir(path);
  }
}

TEST_P(OldLog, IsThereAfterAPowerFailureAtAnyMomentOfItsConversion) {
  std::uint64_t cuts = 0;
  const auto expect_it = [&](const sim::SimDisk& disk, std::uint64_t limit) {
    sim::for_each_power_cut(disk, sim::CrashProfile::hostile, limit, [&](const sim::PowerCut& cut) {
      if (HasFailure()) {
        return;
      }
      SCOPED_TRACE(to_string(cut));
      Node node(sim::apply(disk, cut).image);
      ASSERT_TRUE(node.open()) << why(node.opened->error);
      expect_all(node.store(), node.found());
      ++cuts;
    });
  };
  std::vector<sim::SimDisk> killed;
  {
    Node node;
    put_on_disk(node, *image_);
    node.machine.fs->before_change([&](const std::string& operation) {
      SCOPED_TRACE("before: " + operation);
      expect_it(node.machine.disk, 4);
      killed.push_back(node.machine.disk.after_kill());
    });
    ASSERT_TRUE(node.open()) << why(node.opened->error);
    node.machine.fs->before_change({});
    expect_all(node.store(), node.found());
  }
  ASSERT_GT(killed.size(), 20u);
  // Killed, started again, and then the power fails: what was in memory only may be gone.
  for (std::size_t i = 0; i < killed.size() && !HasFailure(); i += 3) {
    Node node(std::move(killed[i]));
    node.machine.fs->before_change([&](const std::string& operation) {
      SCOPED_TRACE("second start, before: " + operation);
      expect_it(node.machine.disk, 2);
    });
    ASSERT_TRUE(node.open()) << why(node.opened->error);
    node.machine.fs->before_change({});
  }
  EXPECT_GT(cuts, 200u);
}

TEST_P(OldLog, StaysWhereThereIsNoRoomForTheNewOne) {
  Node node;
  put_on_disk(node, *image_);
  const auto before = node.machine.disk.children(kDir).size();
  for (const std::uint64_t room : {0u, 100u, 5'000u, 40'000u}) {
    node.machine.fs->set_capacity(node.machine.disk.size() + room);
    EXPECT_FALSE(node.open());
    EXPECT_EQ(node.opened->error.kind, StorageKind::no_space) << why(node.opened->error);
    EXPECT_LE(node.machine.disk.children(kDir).size(), before + 1) << "nothing but the lock";
  }
  node.machine.fs->set_capacity(~std::uint64_t{0});
  ASSERT_TRUE(node.open()) << why(node.opened->error);
  expect_all(node.store(), node.found());
}

TEST_P(OldLog, BehindAnInstalledSnapshotItFollows) {
  auto options = at(dir());
  options.installed = log_id(5, 2000);
  options.durable_applied = Index(2000);
  Opened opened(options);
  ASSERT_TRUE(opened) << why(opened.error);
  EXPECT_EQ(opened.found.last, log_id(5, 2000));
  EXPECT_EQ(opened.found.vote, (Vote{Term(4), NodeId(2)}));
}

TEST_P(OldLog, ThatIsShorterThanWhatIsAppliedIsRefusedAndStays) {
  auto options = at(dir());
  options.durable_applied = Index(kLast + 1);
  Opened opened(options);
  ASSERT_FALSE(opened);
  EXPECT_EQ(opened.error.kind, StorageKind::corruption);
  EXPECT_TRUE(Opened(at(dir())));
}

INSTANTIATE_TEST_SUITE_P(Format, OldLog, ::testing::Values(1, 2, 3, 4),
                         [](const auto& tested) { return std::to_string(tested.param); });

}  // namespace
}  // namespace kiwi::storage
