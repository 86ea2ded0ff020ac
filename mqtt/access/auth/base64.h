// Base64 (RFC 4648 section 4), with or without padding: the text form of salts and hashes.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace skald::auth {

std::string base64(std::string_view bytes, bool padded);
/// Decodes text with or without padding. Returns nothing if a character or the length is invalid.
std::optional<std::string> from_base64(std::string_view text);
/// The same for the alphabet of URLs (RFC 4648 5).
std::optional<std::string> from_base64url(std::string text);

}  // namespace skald::auth
