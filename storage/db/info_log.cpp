#include "storage/db/info_log.hpp"

#include <string>
#include <utility>

namespace kiwi::storage {
namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

class InfoLogFile : public rocksdb::FSWritableFileOwnerWrapper {
 public:
  using FSWritableFileOwnerWrapper::FSWritableFileOwnerWrapper;

  IOStatus Append(const rocksdb::Slice& data, const IOOptions& options, IODebugContext* debug) override {
    target()->Append(data, options, debug).PermitUncheckedError();
    return IOStatus::OK();
  }
  IOStatus Append(const rocksdb::Slice& data, const IOOptions& options,
                  const rocksdb::DataVerificationInfo& verification, IODebugContext* debug) override {
    target()->Append(data, options, verification, debug).PermitUncheckedError();
    return IOStatus::OK();
  }
  IOStatus Flush(const IOOptions& options, IODebugContext* debug) override {
    target()->Flush(options, debug).PermitUncheckedError();
    return IOStatus::OK();
  }
  IOStatus Close(const IOOptions& options, IODebugContext* debug) override {
    target()->Close(options, debug).PermitUncheckedError();
    return IOStatus::OK();
  }
};

class InfoLogFiles : public rocksdb::FileSystemWrapper {
 public:
  using FileSystemWrapper::FileSystemWrapper;
  const char* Name() const override { return "KiwiInfoLogFiles"; }

  IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                           std::unique_ptr<rocksdb::FSWritableFile>* out, IODebugContext* debug) override {
    auto status = target()->NewWritableFile(path, options, out, debug);
    if (status.ok()) {
      *out = std::make_unique<InfoLogFile>(std::move(*out));
    }
    return status;
  }
};

class LosingInfoLines : public rocksdb::FileSystemWrapper {
 public:
  explicit LosingInfoLines(std::shared_ptr<rocksdb::FileSystem> base)
      : FileSystemWrapper(base), log_env_(rocksdb::NewCompositeEnv(std::make_shared<InfoLogFiles>(base))) {}
  const char* Name() const override { return "KiwiLosingInfoLines"; }

  IOStatus NewLogger(const std::string& path, const IOOptions&, std::shared_ptr<rocksdb::Logger>* result,
                     IODebugContext*) override {
    if (!rocksdb::NewEnvLogger(path, log_env_.get(), result).ok()) {
      *result = std::make_shared<NoInfoLog>();
    }
    return IOStatus::OK();
  }

 private:
  std::unique_ptr<rocksdb::Env> log_env_;
};

}  // namespace

std::shared_ptr<rocksdb::FileSystem> losing_info_lines(std::shared_ptr<rocksdb::FileSystem> base) {
  return std::make_shared<LosingInfoLines>(std::move(base));
}

}  // namespace kiwi::storage
