#include "storage/log/verify_log.hpp"

#include <rocksdb/env.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "storage/fs/real_env.hpp"
#include "storage/fs/storage_status.hpp"
#include "storage/log/log_format.hpp"
#include "storage/log/log_marker.hpp"
#include "storage/log/segments/segment_files.hpp"
#include "storage/log/segments/segment_recovery.hpp"
#include "storage/log/segments/segment_scan.hpp"

namespace kiwi::storage {
namespace {

constexpr const char* kSegment = "segment of the log";

std::vector<SegmentFault> faults_in_all(rocksdb::Env& env, const LogStoreOptions& options,
                                        const LogMarker& marker) {
  std::vector<SegmentFault> faults;
  std::vector<std::uint64_t> numbers;
  list_segments(env, options.dir, numbers).PermitUncheckedError();
  for (const auto number : numbers) {
    std::string bytes;
    if (!rocksdb::ReadFileToString(&env, options.dir + "/" + name_of_segment(number), &bytes).ok()) {
      continue;
    }
    if (auto scan = scan_segment(bytes, marker.salt, number); scan.damage) {
      faults.push_back(std::move(*scan.damage));
    }
  }
  return faults;
}

}  // namespace

LogReport verify_log(const LogStoreOptions& options, const VerifyPiece& piece) {
  auto& env = env_or_real(options.env);
  LogReport report;
  const auto add = [&](FindingKind kind, std::string what, std::string where, std::string why) {
    report.findings.push_back({kind, std::move(what), std::move(where), std::move(why)});
  };
  const auto kind = kind_of_dir(env, options.dir);
  if (kind && (*kind == DirKind::absent || *kind == DirKind::half_made)) {
    return report;
  }
  report.there = true;
  report.bytes = bytes_below(&env, options.dir);
  if (!kind) {
    report.findings.push_back(finding_of(kind.error(), "log", options.dir));
    return report;
  }
  if (*kind != DirKind::made) {
    add(FindingKind::damage, "log", options.dir, "it has no marker file " + std::string(kMarkerFile));
    return report;
  }
  const auto marker = read_marker(env, options.dir);
  if (!marker) {
    report.findings.push_back(
        finding_of(marker.error(), "marker of the log", options.dir + "/" + kMarkerFile));
    add(report.findings.back().kind, "log", options.dir,
        "not looked at: without the marker no record can be told from others");
    return report;
  }
  report.format = marker->format;
  SegmentSights sights;
  auto contents =
      inspect_segments(env, options, *marker, &sights, [&](const std::string& path, std::uint64_t bytes) {
        report.stopped = report.stopped || (piece && !piece(path, bytes));
        return !report.stopped;
      });
  report.segments = sights.segments;
  report.state = sights.state;
  report.identity = std::move(sights.identity);
  if (report.stopped) {
    return report;
  }
  const auto where = [&](const SegmentFault& fault) {
    return options.dir + "/" + name_of_segment(fault.segment) + " at offset " + std::to_string(fault.offset);
  };
  if (sights.torn) {
    add(FindingKind::torn, kSegment, where(*sights.torn), sights.torn->why);
  }
  if (!contents) {
    // It was given up at one; there may be more.
    auto faults = faults_in_all(env, options, *marker);
    const auto is_first = [&](const SegmentFault& fault) {
      return fault.segment == sights.damage->segment && fault.offset == sights.damage->offset;
    };
    if (sights.damage && std::none_of(faults.begin(), faults.end(), is_first)) {
      faults.push_back(*sights.damage);
    }
    for (const auto& fault : faults) {
      add(FindingKind::damage, kSegment, where(fault), fault.why);
    }
    if (!has_damage(report.findings)) {
      report.findings.push_back(finding_of(contents.error(), "log", options.dir));
    }
  }
  if (contents) {
    report.state = contents->state;
    report.identity = contents->recovered.identity;
    report.recovered = std::move(contents->recovered);
  }
  return report;
}

Result<Identity> read_identity(const LogStoreOptions& options) {
  auto& env = env_or_real(options.env);
  const auto failed = [&](const std::string& why) {
    return tl::unexpected(make_error({StorageSubject::identity, StorageVerb::read}, StorageKind::unavailable,
                                     "the identity in " + options.dir + " cannot be read: " + why));
  };
  const auto marker = read_marker(env, options.dir);
  if (!marker) {
    return failed(marker.error().cause);
  }
  std::vector<std::uint64_t> numbers;
  if (auto status = list_segments(env, options.dir, numbers); !status.ok()) {
    return failed(status.ToString());
  }
  for (auto number = numbers.rbegin(); number != numbers.rend(); ++number) {
    std::string bytes;
    const auto path = options.dir + "/" + name_of_segment(*number);
    if (auto status = rocksdb::ReadFileToString(&env, path, &bytes); !status.ok()) {
      return failed(status.ToString());
    }
    // Its first record says it, and whoever changes it begins a segment.
    if (auto scan = scan_segment(bytes, marker->salt, *number); scan.head) {
      return std::move(scan.head->identity);
    }
  }
  return failed("no segment has a beginning");
}

}  // namespace kiwi::storage
