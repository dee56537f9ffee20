#pragma once

#include <span>
#include <string_view>

namespace kiwi::http {

struct ConsoleFile {
  std::string_view name;
  std::string_view text;
};

/// The files of http/console/, as CMake builds them in.
std::span<const ConsoleFile> console_files();

}  // namespace kiwi::http
