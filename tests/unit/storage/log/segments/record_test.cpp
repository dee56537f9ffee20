#include "storage/log/segments/record.hpp"

#include "tests/unit/storage/log/log_testing.hpp"

namespace kiwi::storage {
namespace {

constexpr RecordPlace kPlace{0x1234, 7, 512};

LogState state(std::uint64_t serial) {
  LogState s;
  s.instance = InstanceId(77);
  s.serial = serial;
  s.last = log_id(2, 9);
  return s;
}

/// The record and its body.
struct Written {
  Written(const std::vector<Entry>& entries, std::string_view head = "") {
    writer.begin(state(5), head, entries.size(), 0);
    for (const auto& e : entries) writer.add(e);
    bytes = writer.finish(kPlace);
  }
  std::string_view body() const { return std::string_view(bytes).substr(kRecordHeaderBytes); }
  RecordWriter writer;
  std::string bytes;
};

TEST(Record, SaysWhatWasPutIntoIt) {
  const Written record({entry(8, 2), entry(9, 2)}, "a head");
  EXPECT_EQ(record.bytes.size() % kRecordSector, 0u);
  const auto header = header_at(record.bytes, kPlace);
  ASSERT_TRUE(header);
  EXPECT_EQ(header->serial, 5u);
  EXPECT_EQ(header->first, Index(8));
  EXPECT_EQ(header->entries, 2u);
  EXPECT_EQ(header->record_bytes(), record.bytes.size());
  EXPECT_TRUE(is_whole(*header, record.body(), kPlace));
  EXPECT_EQ(*state_in(record.body()), state(5));
  EXPECT_EQ(*head_in(record.body()), "a head");
}

TEST(Record, CountsOnlyWhereItWasWritten) {
  const Written record({entry(8, 2)});
  const auto header = header_at(record.bytes, kPlace);
  ASSERT_TRUE(header);
  for (const auto& elsewhere : {RecordPlace{0x1235, 7, 512}, RecordPlace{0x1234, 8, 512},
                                RecordPlace{0x1234, 7, 1024}, RecordPlace{0x1234, 8, 0}}) {
    EXPECT_FALSE(header_at(record.bytes, elsewhere));
    EXPECT_FALSE(is_whole(*header, record.body(), elsewhere));
  }
}

TEST(Record, AnyFlippedBitIsNoticed) {
  const Written record({entry(8, 2)});
  for (std::size_t bit = 0; bit < record.bytes.size() * 8; ++bit) {
    auto bytes = record.bytes;
    bytes[bit / 8] = static_cast<char>(bytes[bit / 8] ^ (1 << (bit % 8)));
    const auto header = header_at(bytes, kPlace);
    EXPECT_FALSE(header && is_whole(*header, std::string_view(bytes).substr(kRecordHeaderBytes), kPlace))
        << bit;
  }
}

TEST(Record, EntriesOfSeveralAreReadInOneGo) {
  RecordWriter writer;
  std::string bytes;
  const auto write = [&](const std::vector<Entry>& entries) {
    writer.begin(state(1), "", entries.size(), 0);
    for (const auto& e : entries) writer.add(e);
    const auto record = writer.finish({9, 3, bytes.size()});
    bytes += record;
    return writer.bounds();
  };
  const auto first = write({entry(1), entry(2, 1, std::string(600, 'x')), entry(3)});
  write({});  // a vote
  write({entry(4)});
  EntryWalk walk(Bytes(bytes.substr(first[1])), {9, 3, first[1]});  // from the second on
  for (const auto& wanted : {entry(2, 1, std::string(600, 'x')), entry(3), entry(4)}) {
    const auto found = walk.next();
    ASSERT_TRUE(found) << found.error().what;
    EXPECT_EQ(*found, wanted);
  }
  EXPECT_FALSE(walk.next());
}

}  // namespace
}  // namespace kiwi::storage
