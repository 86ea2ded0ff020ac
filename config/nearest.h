// Suggestions for misspelt keys and sections.
#pragma once

#include <string>
#include <string_view>

#include "config/secret.h"

namespace skald::config {

/// A hint for an unknown key: "; did you mean max_inflight?", or the section that has this key.
/// Empty if no key is similar.
std::string nearest_key(std::string_view section, std::string_view name);
/// If `value` is a synonym of an allowed value, returns a hint that names the allowed one. For
/// example, it suggests "ws" for `protocol = "websockets"`. Otherwise returns an empty string.
std::string nearest_choice(std::string_view name, std::string_view value);
/// Returns a hint for an unknown section. It names the most similar section, or lists the known
/// sections if none is similar.
std::string nearest_section(std::string_view section);
/// Guesses which part of a key's value is secret. The key may be misspelled or in the wrong table.
Secret likely_secret(std::string_view name);

}  // namespace skald::config
