#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace kiwi {

/// A connection that is not authenticated could not send a longer one.
inline constexpr std::size_t kMaxPasswordBytes = 4096;

/// SHA-256 in lower-case hexadecimal, as Redis shows and takes it.
std::string hash_password(std::string_view password);
/// For a password that is to be set. Throws CommandError if it is too long.
std::string hash_new_password(std::string_view password);
bool is_password_hash(std::string_view text);
/// Its time does not depend on where they differ.
bool same_hash(std::string_view a, std::string_view b);
/// Caller::proof of who knows the password. Requires is_password_hash().
std::uint64_t proof_of(std::string_view hash);

}  // namespace kiwi
