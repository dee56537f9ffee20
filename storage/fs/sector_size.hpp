#pragma once

// The sector size of the device under a file. A sector is what the device writes as one piece, so a power
// failure during a write may destroy all of it, also the bytes that the write did not change. A device that
// emulates 512-byte sectors on larger ones (512e) has the larger size.

#include <rocksdb/file_system.h>

#include <cstdint>
#include <memory>
#include <string>

namespace kiwi::storage {

inline constexpr std::uint64_t kSmallSectorBytes = 512;
/// Also stands for anything larger: file systems do not align files to more than a page.
inline constexpr std::uint64_t kLargeSectorBytes = 4096;

/// A second base class for a rocksdb::FileSystem that knows its devices.
class SectorSource {
 public:
  virtual ~SectorSource() = default;
  /// 0: the device does not say.
  virtual std::uint64_t reported_sector_bytes(const std::string& file) const = 0;
};

/// One of the two sizes above, by the outermost SectorSource among `files` and the file systems that it
/// wraps. Small where nothing is reported.
std::uint64_t sector_bytes(const rocksdb::FileSystem& files, const std::string& file);

/// Forwards everything to `base`, which holds the machine's own files, and is a SectorSource that asks Linux.
/// `block_devices` has a folder MAJOR:MINOR for each device.
std::shared_ptr<rocksdb::FileSystem> with_device_sectors(const std::shared_ptr<rocksdb::FileSystem>& base,
                                                         std::string block_devices = "/sys/dev/block");

}  // namespace kiwi::storage
