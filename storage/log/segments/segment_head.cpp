#include "storage/log/segments/segment_head.hpp"

#include "storage/fs/little_endian.hpp"
#include "storage/log/log_format.hpp"

namespace kiwi::storage {
namespace {

constexpr std::uint8_t kVersion = 1;

tl::unexpected<DecodeError> bad(const char* what) {
  return tl::unexpected(DecodeError{std::string("the beginning of a segment: ") + what});
}

}  // namespace

std::string encode_head(const SegmentHead& head) {
  std::string out;
  put_little(out, kVersion);
  put_little(out, head.before.segment);
  put_little(out, head.before.end);
  put_little(out, head.before.serial);
  put_little(out, static_cast<std::uint8_t>(head.used_again));
  put_text(out, encode_identity(head.identity));
  put_text(out, head.base_membership ? encode_members(*head.base_membership) : std::string());
  put_little(out, static_cast<std::uint32_t>(head.bindings.size()));
  for (const auto& binding : head.bindings) {
    put_little(out, binding.node.value);
    put_little(out, binding.instance.value);
  }
  return out;
}

Decoded<SegmentHead> decode_head(std::string_view bytes) {
  FieldReader in(bytes);
  if (in.integer<std::uint8_t>() != kVersion) {
    return bad("unknown record version");
  }
  SegmentHead head;
  head.before.segment = in.integer<std::uint64_t>();
  head.before.end = in.integer<std::uint64_t>();
  head.before.serial = in.integer<std::uint64_t>();
  head.used_again = in.integer<std::uint8_t>() != 0;
  auto identity = decode_identity(in.text());
  if (!identity) {
    return tl::unexpected(identity.error());
  }
  head.identity = std::move(*identity);
  if (const auto members = in.text(); !members.empty()) {
    auto known = decode_members(members);
    if (!known) {
      return tl::unexpected(known.error());
    }
    head.base_membership = std::move(*known);
  }
  for (auto left = in.integer<std::uint32_t>(); left > 0 && in.ok(); --left) {
    PeerBinding binding;
    binding.node = NodeId(in.integer<std::uint64_t>());
    binding.instance = InstanceId(in.integer<std::uint64_t>());
    head.bindings.push_back(binding);
  }
  return in.complete() ? Decoded<SegmentHead>(std::move(head)) : bad("it is malformed");
}

}  // namespace kiwi::storage
