// Hides the secret parts of settings, which must never appear in output, logs or errors.
//
// Pure. Key::secret (config/keys.h) says which part of each key is secret.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace skald::config {

enum class Secret : std::uint8_t {
  no,
  whole,
  in_url,     // the value is a URL whose user, password and query are secret
  in_header,  // the value is a header ("Name: value") whose part after the colon is secret
};

inline constexpr std::string_view kHidden = "(hidden)";

/// `text` with kHidden in place of its secret parts. For malformed text it errs towards hiding
/// more. Empty text stays empty.
std::string concealed(std::string_view text, Secret secret);

/// True if `text` has a word such as "password" or "token". Used for text that is not a known key.
bool looks_secret(std::string_view text);

}  // namespace skald::config
