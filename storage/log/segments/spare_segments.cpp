#include "storage/log/segments/spare_segments.hpp"

#include <rocksdb/env.h>

#include "storage/log/log_marker.hpp"
#include "storage/log/segments/segment_files.hpp"

namespace kiwi::storage {

void remove_spare_segments(rocksdb::Env* env, const std::string& log_dir) {
  // Not real_env(), where large files leave the disk in steps.
  auto& files = env != nullptr ? *env : *rocksdb::Env::Default();
  if (const auto kind = kind_of_dir(files, log_dir); kind && *kind == DirKind::made) {
    SegmentFiles(files, log_dir).remove_kept();
  }
}

}  // namespace kiwi::storage
