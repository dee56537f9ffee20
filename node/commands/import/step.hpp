#pragma once

// What the readers of a source give, and how an import ends early.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <span>
#include <stdexcept>
#include <string>
#include <string_view>

namespace kiwi::migration {

/// Ends the import. The text is one printable line.
struct ImportError : std::runtime_error {
  ImportError(int code, const std::string& text) : std::runtime_error(text), exit_code(code) {}
  int exit_code;
};

/// Arguments of a command, encoded as RESP.
class Words {
 public:
  void add(std::string_view word);
  void add(std::uint64_t number);
  void add(const Words& more);
  void clear();

  std::string_view bytes() const { return bytes_; }
  std::size_t count() const { return count_; }
  /// Those from one place up to another, each given by what bytes().size() and count() were there.
  Words part(std::size_t first_byte, std::size_t end_byte, std::size_t count) const;

 private:
  std::string bytes_;
  std::size_t count_ = 0;
};

/// Commands that commit together, as IMPORT BATCH takes them.
struct Step {
  Words words;
  /// Where to resume in the source once they have committed, and the database that is selected there.
  std::uint64_t offset = 0;
  std::uint64_t database = 0;

  /// For `database`, with the words of `head` and then those of `tail`. Throws rdb::Unsupported if Kiwi has
  /// no such database, or if the step outgrows a request.
  void add_command(std::span<const std::string_view> head, const Words& tail = {});
  void add_command(std::initializer_list<std::string_view> head, const Words& tail = {}) {
    add_command(std::span(head.begin(), head.size()), tail);
  }
};

using TakeStep = std::function<void(const Step&)>;

/// With \xHH for each byte that is not printable ASCII: a key may be any bytes.
std::string escaped(std::string_view text);
/// The same in quotes, and cut if it is long.
std::string shown(std::string_view text);

}  // namespace kiwi::migration
