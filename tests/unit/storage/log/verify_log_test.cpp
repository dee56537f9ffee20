// What `kiwi-node inspect` says about a log: every flipped bit that matters is found and named, and
// looking changes nothing.

#include <map>

#include "log_testing.hpp"
#include "storage/log/segments/segment_files.hpp"
#include "storage/log/verify_log.hpp"

namespace kiwi::storage {
namespace {

namespace fs = std::filesystem;
using ::testing::HasSubstr;

using Image = std::map<std::string, std::string>;

Image image_of(const std::string& dir) {
  Image image;
  for (const auto& file : fs::directory_iterator(dir)) {
    image[file.path().string()] = read_file(file.path().string());
  }
  return image;
}

std::string text_of(const Findings& findings) {
  std::string text;
  for (const auto& f : findings) {
    text += std::string(to_string(f.kind)) + ": " + f.what + ", " + f.where + ": " + f.why + "\n";
  }
  return text;
}

/// Entries 1 to 15 in one segment, 15 to 30 in the next, each with a vote.
class VerifyLogTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(LogStore::create(at(dir()), some_identity()));
    write(1, 15);
    write(16, 30);
    older_ = dir() + "/" + name_of_segment(2);
    newest_ = dir() + "/" + name_of_segment(3);
    ASSERT_TRUE(fs::exists(newest_));
  }
  void write(std::uint64_t first, std::uint64_t last) {
    Opened opened(at(dir()));
    ASSERT_TRUE(opened) << why(opened.error);
    for (auto i = first; i <= last; ++i) {
      auto step = append({entry(i, 1, "the-payload-of-" + std::to_string(i))});
      step.has_vote = true;
      step.vote = {Term(1000 + i), NodeId(0x4b4b4b4b)};
      ASSERT_TRUE(opened->write({step}));
    }
  }
  LogReport look() const { return verify_log(at(dir()), {}); }
  void flip(const std::string& path, std::size_t byte) {
    auto bytes = read_file(path);
    ASSERT_LT(byte, bytes.size());
    bytes[byte] = static_cast<char>(bytes[byte] ^ 0x10);
    write_file(path, bytes);
  }
  std::string dir() const { return dir_.path(); }

  TempDir dir_;
  std::string older_, newest_;
};

TEST_F(VerifyLogTest, AWholeLogHasNoFindingsAndIsTold) {
  const auto before = image_of(dir());
  const auto report = look();
  EXPECT_EQ(text_of(report.findings), "");
  ASSERT_TRUE(report.there && report.recovered && report.state && report.identity);
  EXPECT_EQ(report.recovered->last, log_id(1, 30));
  EXPECT_EQ(report.recovered->entries, 30u);
  EXPECT_EQ(report.state->vote.term, Term(1030));
  EXPECT_EQ(report.identity->node, NodeId(1));
  EXPECT_EQ(report.segments, 2u);
  EXPECT_EQ(image_of(dir()), before);
}

TEST_F(VerifyLogTest, ABitOfAnEntryIsNamedInEverySegment) {
  flip(older_, read_file(older_).find("the-payload-of-7"));
  EXPECT_THAT(text_of(look().findings), HasSubstr("damage: segment of the log, " + older_ + " at offset "));
  EXPECT_THAT(text_of(look().findings), HasSubstr("(entry 7)"));
  flip(newest_, read_file(newest_).find("the-payload-of-20"));
  const auto report = look();
  EXPECT_THAT(text_of(report.findings), HasSubstr("(entry 7)"));
  EXPECT_THAT(text_of(report.findings), HasSubstr("(entry 20)"));
  EXPECT_FALSE(report.recovered);
}

TEST_F(VerifyLogTest, ABitOfTheVoteIsNamed) {
  flip(newest_, read_file(newest_).find("KKKK"));
  EXPECT_THAT(text_of(look().findings), HasSubstr("(the vote and the ends of the log)"));
}

TEST_F(VerifyLogTest, TheNewestWriteMayBeTornOrDamaged) {
  flip(newest_, read_file(newest_).rfind("the-payload-of-30"));
  const auto report = look();
  EXPECT_THAT(text_of(report.findings), HasSubstr("torn: segment of the log, " + newest_ + " at offset "));
  EXPECT_THAT(text_of(report.findings), HasSubstr("(entry 30)"));
  EXPECT_FALSE(has_damage(report.findings));
  ASSERT_TRUE(report.recovered);
  EXPECT_EQ(report.recovered->last, log_id(1, 29));
}

TEST_F(VerifyLogTest, AMissingSegmentIsNamed) {
  fs::remove(older_);
  EXPECT_THAT(text_of(look().findings), HasSubstr(name_of_segment(2) + " is missing"));
}

TEST_F(VerifyLogTest, NoLogIsNoDamage) {
  const auto report = verify_log(at(dir() + "-not-there"), {});
  EXPECT_FALSE(report.there);
  EXPECT_EQ(text_of(report.findings), "");
  EXPECT_FALSE(fs::exists(dir() + "-not-there"));
}

TEST_F(VerifyLogTest, ASpoiltMarkerIsNamed) {
  flip(dir() + "/KIWI-LOG", 30);
  EXPECT_THAT(text_of(look().findings), HasSubstr("marker of the log"));
  EXPECT_FALSE(look().recovered);
}

TEST_F(VerifyLogTest, TheIdentityCanBeReadWhileTheLogIsOpen) {
  Opened opened(at(dir()));
  ASSERT_TRUE(opened);
  const auto identity = read_identity(at(dir()));
  ASSERT_TRUE(identity) << why(identity);
  EXPECT_EQ(identity->instance, InstanceId(77));
}

/// The next start is the judge: where it would not find everything, there is a finding.
TEST_F(VerifyLogTest, NoFlippedBitThatMattersIsOverlooked) {
  const auto sound = image_of(dir());
  int found = 0, harmless = 0;
  for (const auto& [path, bytes] : sound) {
    for (std::size_t byte = 0; byte < bytes.size(); byte += 1 + bytes.size() / 100) {
      flip(path, byte);
      const auto before = image_of(dir());
      const auto report = look();
      EXPECT_EQ(image_of(dir()), before) << path << " byte " << byte << ": looking changed something";
      if (report.findings.empty()) {
        ++harmless;
        Opened opened(at(dir()));
        EXPECT_TRUE(opened) << path << " byte " << byte << " was overlooked: " << why(opened.error);
        EXPECT_EQ(opened.found.entries, 30u) << path << " byte " << byte << " was overlooked";
      } else {
        ++found;
      }
      fs::remove_all(dir());
      fs::create_directories(dir());
      for (const auto& [there, whole] : sound) {
        write_file(there, whole);
      }
    }
  }
  EXPECT_GT(found, 100);
  std::printf("%d found, %d harmless\n", found, harmless);
}

}  // namespace
}  // namespace kiwi::storage
