#include "embedding/testing/check_support.hpp"

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <system_error>

#include "storage/fs/real_env.hpp"
#include "storage/testing/power_cut.hpp"

namespace kiwi::conformance {
namespace {

constexpr std::uint64_t kOutcomesOfPowerFailure = 4;

class TemporaryDirectory {
 public:
  TemporaryDirectory() : path_(std::filesystem::temp_directory_path() / "kiwi-check-XXXXXX") {
    if (::mkdtemp(path_.data()) == nullptr)
      throw std::system_error(errno, std::generic_category(), path_);
  }
  TemporaryDirectory(const TemporaryDirectory&) = delete;
  TemporaryDirectory& operator=(const TemporaryDirectory&) = delete;
  ~TemporaryDirectory() {
    std::error_code ignored;
    std::filesystem::remove_all(path_, ignored);
  }
  const std::string& path() const { return path_; }

 private:
  std::string path_;
};

}  // namespace

void under(const std::string& circumstances, const std::function<void()>& work) {
  try {
    work();
  } catch (const Violation& violation) {
    throw Violation(circumstances + ":\n" + violation.what());
  }
}

ConformanceCheck make_check(std::string name, std::string advice,
                            std::function<void(const std::string& root)> body) {
  return {std::move(name), [advice = std::move(advice), body = std::move(body)]() -> std::string {
            try {
              body(TemporaryDirectory().path());
              return {};
            } catch (const Violation& violation) {
              return violation.what() + ("\n" + advice);
            } catch (const std::exception& exception) {
              return std::string("exception: ") + exception.what();
            }
          }};
}

Disk::Disk(std::string root, sim::SimDisk image)
    : root_(std::move(root)), simulated_(std::make_unique<sim::SimMachine>(std::move(image))) {
  simulated_->disk.describe_from(root_);
}

rocksdb::Env& Disk::env() const { return simulated_ ? simulated_->env : storage::real_env(); }

void Disk::run_jobs() const {
  if (simulated_)
    simulated_->env.run_jobs();
}

void Disk::before_change(std::function<void(const std::string&)> hook) const {
  simulated_->fs->before_change([this, hook = std::move(hook)](const std::string& text) {
    const auto path = text.find(' ') + 1;
    hook(text.substr(0, path) + simulated_->disk.described(text.substr(path, text.rfind(' ') - path)));
  });
}

void Disk::require_env_used() const {
  if (simulated_ && std::filesystem::exists(root_) && !std::filesystem::is_empty(root_))
    throw Violation("files were written to the real disk: use the given Env, or pass FileAccess::direct");
}

void after_power_failures(const std::string& root, const sim::SimDisk& running,
                          const std::function<void(const Disk&)>& recover) {
  sim::for_each_power_cut(running, sim::CrashProfile::hostile, kOutcomesOfPowerFailure, [&](const auto& cut) {
    under("of what was not synced, the disk kept " + to_string(cut),
          [&] { recover(Disk(root, sim::apply(running, cut).image)); });
  });
}

}  // namespace kiwi::conformance
