// An install where DIR/data or DIR/snapshots is a mount point, with a crash before each change of the disk.

#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "storage/snapshot/snapshot_files.hpp"
#include "storage/snapshot/snapshot_install.hpp"
#include "storage/testing/sim_env.hpp"

namespace kiwi::storage {
namespace {

using rocksdb::IOStatus;
using Contents = std::map<std::string, std::string>;

/// Rejects what Linux rejects when `point` is a mount point.
class Mounted : public rocksdb::FileSystemWrapper {
 public:
  Mounted(const std::shared_ptr<rocksdb::FileSystem>& base, std::string point)
      : FileSystemWrapper(base), point_(std::move(point)) {}
  const char* Name() const override { return "Mounted"; }

  IOStatus RenameFile(const std::string& from, const std::string& to, const rocksdb::IOOptions& options,
                      rocksdb::IODebugContext* debug) override {
    if (from == point_)
      return IOStatus::IOError(from, "Device or resource busy");
    if (crosses(from, to))
      return IOStatus::IOError(from, "Invalid cross-device link");
    return target()->RenameFile(from, to, options, debug);
  }
  IOStatus LinkFile(const std::string& from, const std::string& to, const rocksdb::IOOptions& options,
                    rocksdb::IODebugContext* debug) override {
    if (crosses(from, to))
      return IOStatus::NotSupported();
    return FileSystemWrapper::LinkFile(from, to, options, debug);
  }

 private:
  bool crosses(const std::string& from, const std::string& to) const {
    return from.starts_with(point_ + "/") != to.starts_with(point_ + "/");
  }
  std::string point_;
};

void put(rocksdb::Env& env, const std::string& folder, const Contents& contents) {
  const auto files = snapshot_files(&env);
  ASSERT_TRUE(files->make_folder(folder));
  for (const auto& [name, bytes] : contents) ASSERT_TRUE(files->write_durably(folder, name, bytes));
}

Contents data_of(rocksdb::Env& env) {
  Contents found;
  const auto names = snapshot_files(&env)->list("/node/data").value();
  for (const auto& [name, bytes] : names.files)
    EXPECT_TRUE(rocksdb::ReadFileToString(&env, "/node/data/" + name, &found[name]).ok());
  return found;
}

/// As a start does.
void finish(rocksdb::Env& env) {
  const auto pending = pending_install(&env, "/node").value();
  if (pending) {
    ASSERT_TRUE(swap_data(&env, "/node", *pending));
  }
  ASSERT_TRUE(finish_install(&env, "/node"));
}

class InstallOnMountPoint : public ::testing::TestWithParam<const char*> {};

TEST_P(InstallOnMountPoint, EndsWithTheNewStateAfterAnyCrash) {
  const Contents received = {{"CURRENT", "new"}, {"000001.sst", "new one"}, {"000002.sst", "new two"}};
  SnapshotMeta meta;
  meta.snapshot_id = "1-2-3";
  sim::SimMachine machine;
  const auto env = rocksdb::NewCompositeEnv(std::make_shared<Mounted>(machine.fs, GetParam()));
  put(*env, "/node/data", {{"CURRENT", "old"}, {"000001.sst", "old one"}, {"000003.sst", "old three"}});
  put(*env, incoming_folder("/node", meta.snapshot_id), received);
  ASSERT_TRUE(begin_install(env.get(), "/node", meta));
  std::vector<sim::SimDisk> images;
  const auto crash = [&](const std::string&) {
    images.push_back(machine.disk.after_power_failure());
    images.push_back(machine.disk.after_kill());
  };
  machine.fs->before_change(crash);
  finish(*env);
  crash("at the end");
  machine.fs->before_change({});
  EXPECT_GT(images.size(), 40U);
  for (auto& image : images) {
    sim::SimMachine again(std::move(image));
    const auto later = rocksdb::NewCompositeEnv(std::make_shared<Mounted>(again.fs, GetParam()));
    finish(*later);
    EXPECT_EQ(data_of(*later), received);
    EXPECT_FALSE(again.disk.is_dir("/node/data.old"));
  }
}

INSTANTIATE_TEST_SUITE_P(Of, InstallOnMountPoint, ::testing::Values("/node/data", "/node/snapshots"));

}  // namespace
}  // namespace kiwi::storage
