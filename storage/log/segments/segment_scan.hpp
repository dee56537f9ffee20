#pragma once

// Reads one segment from its beginning, and tells a torn tail from damage (rule 5).
//
// Every record is synced before the next is written. So a record that is not whole may only be torn when it
// is the newest; with a header of a later one behind it, whole or not, it is damage. Headers are looked for
// at every sector.
//
// What this cannot see: damage to (or loss of) the newest record looks like a torn one.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "storage/log/log_format.hpp"
#include "storage/log/segments/entry_index.hpp"
#include "storage/log/segments/record.hpp"
#include "storage/log/segments/segment_head.hpp"

namespace kiwi::storage {

/// A record that is not whole.
struct SegmentFault {
  std::uint64_t segment = 0;
  std::uint64_t offset = 0;
  std::string why;
};

/// The newest record that is whole.
struct NewestRecord {
  std::uint64_t offset = 0;
  RecordHeader header;
  LogState state;
  std::uint64_t serial_before = 0;  // of the record before it in this segment; 0: it is the first
};

struct SegmentScan {
  std::optional<SegmentHead> head;  // nothing: not even the first record is whole
  std::optional<NewestRecord> newest;
  EntryIndex entries;
  /// What the segments before had from here on is no part of the log any more.
  Index cuts_from;
  std::uint64_t end = 0;         // behind the last whole record
  std::uint64_t torn_bytes = 0;  // behind that, without zeroes at the end
  std::optional<SegmentFault> torn;
  std::optional<SegmentFault> damage;
};

/// `bytes`: of the whole file, or up to where the log is known to go on in another segment.
SegmentScan scan_segment(std::string_view bytes, std::uint64_t salt, std::uint64_t number);

}  // namespace kiwi::storage
