#pragma once

// Values to bytes and back, in cereal's portable binary format. Give your types a serialize() template, and
// include cereal's headers for the containers in them (<cereal/types/map.hpp> and so on).
//
// cereal's own reader allocates whatever a length claims. In deserialize() all containers of a value together
// have at most as many elements as the value has bytes, and nesting is limited. So it takes no containers of
// empty types. Nor does it take std::shared_ptr, whose ids cereal does not check.
//
// Each byte may still cost the memory of one element, even if the value is then refused: 32 bytes in a
// std::vector<std::string>. Limit the size of bytes that come from somebody you do not trust.

#include <bit>
#include <cereal/archives/portable_binary.hpp>
#include <cereal/cereal.hpp>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <exception>
#include <memory>
#include <sstream>
#include <string>
#include <string_view>
#include <tl/expected.hpp>
#include <type_traits>
#include <utility>

namespace kiwi::detail {

static_assert(std::endian::native == std::endian::little, "the formats are little-endian");

/// Reads what cereal::PortableBinaryOutputArchive wrote. Throws cereal::Exception.
class BoundedInput : public cereal::InputArchive<BoundedInput, cereal::AllowEmptyClassElision> {
 public:
  explicit BoundedInput(std::string_view bytes)
      : InputArchive(this), rest_(bytes), elements_left_(bytes.size()) {
    if (take<std::uint8_t>() != 1)
      throw cereal::Exception("not a little-endian archive");
  }

  void read(void* to, std::size_t size) {
    if (size > rest_.size())
      throw cereal::Exception("too short");
    rest_.remove_prefix(rest_.copy(static_cast<char*>(to), size));
  }
  template <class T>
  T take() {
    T value;
    read(&value, sizeof value);
    return value;
  }
  std::uint64_t take_length() {
    const auto length = take<std::uint64_t>();
    if (length > rest_.size() || length > elements_left_)
      throw cereal::Exception("impossible length");
    elements_left_ -= length;
    return length;
  }
  void enter() {
    if (++depth_ > kMaxDepth)
      throw cereal::Exception("nested too deeply");
  }
  void leave() { --depth_; }
  bool at_end() const { return rest_.empty(); }

 private:
  static constexpr int kMaxDepth = 256;

  std::string_view rest_;
  std::uint64_t elements_left_;
  int depth_ = 0;
};

template <class T>
requires std::is_arithmetic_v<T>
void load(BoundedInput& archive, T& value) { value = archive.take<T>(); }

inline void load(BoundedInput& archive, bool& value) {
  const auto byte = archive.take<std::uint8_t>();
  if (byte > 1)
    throw cereal::Exception("not a boolean");
  value = byte == 1;
}

template <class T>
void load(BoundedInput& archive, cereal::BinaryData<T>& data) {
  archive.read(data.data, data.size);
  if constexpr (std::is_same_v<std::remove_pointer_t<std::decay_t<T>>, bool>)
    if (std::string_view(reinterpret_cast<const char*>(data.data), data.size)
            .find_first_not_of("\0\1", 0, 2) != std::string_view::npos)
      throw cereal::Exception("not a boolean");
}

template <class T>
void load(BoundedInput& archive, cereal::SizeTag<T>& tag) {
  tag.size = archive.take_length();
}

template <class T>
void load(BoundedInput& archive, cereal::NameValuePair<T>& pair) {
  archive(pair.value);
}

template <class T>
void prologue(BoundedInput& archive, const T&) {
  archive.enter();
}
template <class T>
void prologue(BoundedInput&, const std::shared_ptr<T>&) = delete;
template <class T>
void epilogue(BoundedInput& archive, const T&) {
  archive.leave();
}

}  // namespace kiwi::detail

/// cereal checks a type's load_minimal(), as that of an enum, against the archive that wrote it.
template <>
struct cereal::traits::detail::get_output_from_input<kiwi::detail::BoundedInput> {
  using type = cereal::PortableBinaryOutputArchive;
};

namespace kiwi {

/// The bytes of `value`, after `prefix`.
template <class T>
std::string serialize_to_string(const T& value, std::string_view prefix = {}) {
  std::ostringstream out;
  out << prefix;
  cereal::PortableBinaryOutputArchive{out}(value);
  return std::move(out).str();
}

/// The value that is exactly these bytes, or why there is none.
template <class T>
tl::expected<T, std::string> deserialize(std::string_view bytes) {
  try {
    detail::BoundedInput archive(bytes);
    T value{};
    archive(value);
    if (!archive.at_end())
      return tl::unexpected<std::string>("bytes left over");
    return tl::expected<T, std::string>(tl::in_place, std::move(value));
  } catch (const std::exception& error) {
    return tl::unexpected<std::string>(error.what());
  }
}

}  // namespace kiwi
