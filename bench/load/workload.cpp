#include "bench/load/workload.hpp"

#include <array>
#include <charconv>

namespace kiwi::bench {

namespace {
constexpr std::size_t kKeyDigits = 12;
constexpr std::size_t kTextBytes = 4 << 20;
constexpr std::string_view kGetHead = "*2\r\n$3\r\nGET\r\n$16\r\nkey:";
constexpr std::string_view kSetHead = "*3\r\n$3\r\nSET\r\n$16\r\nkey:";
constexpr std::string_view kSetExHead = "*5\r\n$3\r\nSET\r\n$16\r\nkey:";
}  // namespace

Workload::Workload(const WorkloadOptions& options)
    : keys_(options.keys),
      value_bytes_(options.value_bytes),
      is_set_(options.share_of_sets),
      random_(options.seed),
      set_head_(options.expire_seconds == 0 ? kSetHead : kSetExHead) {
  if (options.expire_seconds != 0) {
    const auto seconds = std::to_string(options.expire_seconds);
    set_options_ = "\r\n$2\r\nEX\r\n$" + std::to_string(seconds.size()) + "\r\n" + seconds;
  }
  value_head_ = "\r\n$" + std::to_string(value_bytes_) + "\r\n";
  text_.resize(kTextBytes + value_bytes_);
  for (auto& letter : text_) letter = static_cast<char>('a' + random_() % 26);
}

void Workload::append_next(std::string& out) {
  const bool set = is_set_(random_);
  std::array<char, 24> digits{};
  const auto [end, error] = std::to_chars(digits.data(), digits.data() + digits.size(), random_() % keys_);
  const auto length = static_cast<std::size_t>(end - digits.data());
  out += set ? set_head_ : kGetHead;
  out.append(kKeyDigits - length, '0');
  out.append(digits.data(), length);
  if (set) {
    out += value_head_;
    out.append(text_, random_() % kTextBytes, value_bytes_);
    out += set_options_;
  }
  out += "\r\n";
}

}  // namespace kiwi::bench
