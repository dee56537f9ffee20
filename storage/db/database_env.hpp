#pragma once

// The Env of the data database: what RocksDB expects of a disk and a disk does not promise.

#include <rocksdb/env.h>

#include <memory>

namespace kiwi::storage {

/// Forwards everything to `base` (null: the real one, real_env.hpp), which must live longer, in durable order
/// (durable_order.hpp), without errors of RocksDB's own log (info_log.hpp), and with new tables checked
/// until they have joined (kept_table.hpp).
std::unique_ptr<rocksdb::Env> database_env(rocksdb::Env* base);

}  // namespace kiwi::storage
