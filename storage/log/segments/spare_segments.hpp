#pragma once

#include <string>

namespace rocksdb {
class Env;
}

namespace kiwi::storage {

/// Removes what a log store in `log_dir` only kept to be written over (segment_files.hpp), as its next
/// opening would: for a disk that is too full for that opening. Touches no folder that is no log store's.
/// Requires that the store is not open. `env` null: the system's, and the room is free when this returns.
void remove_spare_segments(rocksdb::Env* env, const std::string& log_dir);

}  // namespace kiwi::storage
