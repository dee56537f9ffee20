#include "embedding/os/memory_limit.hpp"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

namespace kiwi {
namespace {

/// The least that `file` says in a folder of `path` or above it. A container may see itself as the root,
/// while the path is still that of the machine: a folder that is not there limits nothing.
std::uint64_t least_on_the_way(const std::filesystem::path& root, std::filesystem::path path,
                               const char* file) {
  auto least = ~std::uint64_t{0};
  for (path = path.relative_path();; path = path.parent_path()) {
    std::uint64_t bytes = 0;
    if (std::ifstream(root / path / file) >> bytes)  // not if it says "max"
      least = std::min(least, bytes);
    if (path.empty())
      return least;
  }
}

}  // namespace

std::uint64_t physical_memory_bytes() {
  return static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES)) *
         static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
}

std::uint64_t memory_limit_bytes(const std::string& groups, const std::string& mounted) {
  auto least = physical_memory_bytes();
  std::ifstream lines(groups);
  // "0::/system.slice/kiwi.service" is version 2, "4:memory:/kiwi" version 1.
  for (std::string number, controllers, path; std::getline(lines, number, ':') &&
                                              std::getline(lines, controllers, ':') &&
                                              std::getline(lines, path);) {
    if (controllers.empty())
      least = std::min(least, least_on_the_way(mounted, path, "memory.max"));
    else if (controllers == "memory")
      least = std::min(least, least_on_the_way(mounted + "/memory", path, "memory.limit_in_bytes"));
  }
  return least;
}

std::uint64_t default_cache_bytes(std::uint64_t memory) {
  return std::clamp<std::uint64_t>(memory / 8, 96u << 20, 1u << 30);
}

}  // namespace kiwi
