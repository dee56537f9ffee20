#include "storage/fs/sector_size.hpp"

#include <fcntl.h>
#include <sys/stat.h>

#include <charconv>
#include <utility>

namespace kiwi::storage {
namespace {

class DeviceSectors final : public rocksdb::FileSystemWrapper, public SectorSource {
 public:
  DeviceSectors(const std::shared_ptr<rocksdb::FileSystem>& base, std::string block_devices)
      : FileSystemWrapper(base), block_devices_(std::move(block_devices)) {}
  const char* Name() const override { return "KiwiDeviceSectors"; }

  /// A failed query counts as large sectors: that only costs space, while the opposite error can lose data.
  std::uint64_t reported_sector_bytes(const std::string& file) const override {
    struct statx found = {};
    if (::statx(AT_FDCWD, file.c_str(), 0, STATX_DIOALIGN, &found) != 0) {
      return kLargeSectorBytes;
    }
    const auto device = block_devices_ + "/" + std::to_string(found.stx_dev_major) + ":" +
                        std::to_string(found.stx_dev_minor);
    // A partition has no queue of its own. The physical size is never below the logical one.
    for (const char* queue : {"/queue", "/../queue"}) {
      std::string text;
      const auto status = rocksdb::ReadFileToString(target(), device + queue + "/physical_block_size", &text);
      if (!status.IsPathNotFound()) {
        auto bytes = kLargeSectorBytes;
        std::from_chars(text.data(), text.data() + text.size(), bytes);
        return bytes;
      }
    }
    // Without sysfs, or through an overlay, only the logical size can be had.
    return (found.stx_mask & STATX_DIOALIGN) != 0 ? found.stx_dio_offset_align : 0;
  }

 private:
  std::string block_devices_;
};

}  // namespace

std::uint64_t sector_bytes(const rocksdb::FileSystem& files, const std::string& file) {
  for (const rocksdb::Customizable* layer = &files; layer != nullptr; layer = layer->Inner()) {
    if (const auto* source = dynamic_cast<const SectorSource*>(layer)) {
      return source->reported_sector_bytes(file) > kSmallSectorBytes ? kLargeSectorBytes : kSmallSectorBytes;
    }
  }
  return kSmallSectorBytes;
}

std::shared_ptr<rocksdb::FileSystem> with_device_sectors(const std::shared_ptr<rocksdb::FileSystem>& base,
                                                         std::string block_devices) {
  return std::make_shared<DeviceSectors>(base, std::move(block_devices));
}

}  // namespace kiwi::storage
