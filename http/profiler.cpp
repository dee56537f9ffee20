#include "http/profiler.hpp"

#include <dlfcn.h>
#include <sys/mman.h>
#include <unistd.h>

#include <cerrno>
#include <charconv>
#include <fstream>
#include <iterator>
#include <memory>
#include <system_error>
#include <utility>

namespace kiwi::http {
namespace {

/// A file in memory, for the library writes to a path, and the disk may be full.
class ProfileFile {
 public:
  ProfileFile() = default;
  ProfileFile(const ProfileFile&) = delete;
  ProfileFile& operator=(const ProfileFile&) = delete;
  ~ProfileFile() {
    stop();
    ::close(fd_);
  }

  bool exists() const { return fd_ >= 0; }
  std::string path() const { return "/proc/self/fd/" + std::to_string(fd_); }
  void written_until(void (*stop_profile)()) { stop_ = stop_profile; }
  std::string finish() {
    stop();
    std::ifstream file(path(), std::ios::binary);
    return {std::istreambuf_iterator<char>(file), {}};
  }

 private:
  void stop() {
    if (stop_ != nullptr)
      std::exchange(stop_, nullptr)();
  }

  int fd_ = ::memfd_create("kiwi-profile", MFD_CLOEXEC);
  void (*stop_)() = nullptr;
};

std::optional<std::chrono::seconds> duration_of(const Request& request) {
  const auto given = request.query.find("seconds");
  const std::string text = given != request.query.end() ? given->second : "30";
  int seconds = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), seconds);
  if (error != std::errc() || end != text.data() + text.size() || seconds < 1 ||
      seconds > Profiler::kLongest.count())
    return std::nullopt;
  return std::chrono::seconds(seconds);
}

}  // namespace

tl::expected<Profiler, std::string> Profiler::load() {
  // Never closed: its signal handler stays installed.
  void* library = ::dlopen("libprofiler.so.0", RTLD_NOW | RTLD_LOCAL);
  Profiler profiler;
  if (library != nullptr) {
    profiler.start_ = reinterpret_cast<decltype(start_)>(::dlsym(library, "ProfilerStart"));
    profiler.stop_ = reinterpret_cast<decltype(stop_)>(::dlsym(library, "ProfilerStop"));
  }
  if (profiler.start_ == nullptr || profiler.stop_ == nullptr)
    return tl::unexpected<std::string>(
        "profiling needs libprofiler.so.0 of gperftools (Debian: libgoogle-perftools4)");
  return profiler;
}

Outcome Profiler::profile(const Request& request) const {
  const auto duration = duration_of(request);
  if (!duration)
    return Response{400,
                    "seconds must be a whole number from 1 to " + std::to_string(kLongest.count()) + ".\n"};
  auto file = std::make_shared<ProfileFile>();
  if (!file->exists())
    return Response{503, "No file for the profile: " + std::generic_category().message(errno) + ".\n"};
  if (start_(file->path().c_str()) == 0)
    return Response{409, "Another profile is being taken.\n"};
  file->written_until(stop_);
  return DelayedResponse{*duration, [file] {
                           return Response{200, file->finish(), "application/octet-stream"};
                         }};
}

}  // namespace kiwi::http
