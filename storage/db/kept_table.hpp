#pragma once

// What it takes that a table can join a database by rocksdb::DB::IngestExternalFiles, whatever the disk does.
// RocksDB 7.8 (ExternalSstFileIngestionJob) leaves two holes:
//
// - It reads the first and the last key of the table and does not ask whether that went well. After a read
//   that failed the database holds a table whose rows it does not find, or the process fails an assertion. So
//   who lets a table join reads them before and asks (statemachine/engine/new_table.cpp). What was read once,
//   and was what had been written, is given from memory when RocksDB reads it again. Later reads go to the
//   disk, and RocksDB checks them.
// - When the MANIFEST cannot be synced it removes the table, but its record may have reached the disk. After
//   that the database could not be opened. So the table stays; the next start removes what is not named.

#include <rocksdb/file_system.h>

#include <memory>

namespace kiwi::storage {

/// The name of such a table in the folder of its database: one at a time. What a crash leaves of it is of no
/// use.
inline constexpr const char* kNewTable = "new.sst";

/// Forwards everything to `base`. What is read of a file of this name is compared with what was written, and
/// kept in memory until it gets another name by a link; under that one it cannot be removed before kNewTable
/// is, which RocksDB does once it has joined.
std::shared_ptr<rocksdb::FileSystem> keeping_new_tables(std::shared_ptr<rocksdb::FileSystem> base);

}  // namespace kiwi::storage
