#include "storage/db/database_env.hpp"

#include <string>

#include "storage/db/durable_order.hpp"
#include "storage/db/info_log.hpp"
#include "storage/db/kept_table.hpp"
#include "storage/fs/real_env.hpp"

namespace kiwi::storage {
namespace {

/// RocksDB takes its files from the Env's file system; the Env's own file calls go to `base`.
class DatabaseEnv : public rocksdb::EnvWrapper {
 public:
  explicit DatabaseEnv(rocksdb::Env* base) : EnvWrapper(base) {
    file_system_ = keeping_new_tables(in_durable_order(losing_info_lines(base->GetFileSystem())));
  }
  const char* Name() const override { return "KiwiDatabaseEnv"; }

  rocksdb::Status RenameFile(const std::string& from, const std::string& to) override {
    return file_system_->RenameFile(from, to, {}, nullptr);
  }
};

}  // namespace

std::unique_ptr<rocksdb::Env> database_env(rocksdb::Env* base) {
  return std::make_unique<DatabaseEnv>(&env_or_real(base));
}

}  // namespace kiwi::storage
