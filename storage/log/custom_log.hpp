#pragma once

// A log in an application's store (<kiwi/log_storage.hpp>), in DIR/log/store. All that is not plain storage
// is done here. The store holds:
//
//   entry   messages/codec.hpp: encode_entry
//   state   the state of log_format.hpp, the head of segments/segment_head.hpp, checksum64 of both u64

#include <memory>
#include <string>

#include "storage/log/dir_lock.hpp"
#include "storage/log/log_store.hpp"

namespace kiwi::storage {

/// The name of options.custom; empty for the segment log. An unusable factory is StorageKind::mismatch.
Result<std::string> custom_store_name(const LogStoreOptions& options);
/// Fails if options.dir was made with another kind of log store. Changes nothing.
Result<void> require_same_store(const LogStoreOptions& options);

/// The parts of LogStore::create() and open() that follow their look at the directory.
Result<void> create_custom_log(const LogStoreOptions& options, const Identity& identity);
Result<std::unique_ptr<LogStore>> open_custom_log(const LogStoreOptions& options, InstanceId instance,
                                                  DirLock lock, Recovered& recovered);

}  // namespace kiwi::storage
