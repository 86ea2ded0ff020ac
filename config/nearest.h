// Suggestions for misspelt keys and sections.
#pragma once

#include <string>
#include <string_view>

#include "config/secret.h"

namespace skald::config {

/// "; did you mean max_inflight?", or the section that has this key, or empty if no key is similar.
std::string nearest_key(std::string_view section, std::string_view name);
/// "; did you mean \"ws\"?" for `protocol = "websockets"` and other words for a choice, or empty.
std::string nearest_choice(std::string_view name, std::string_view value);
/// The most similar section, or the list of all sections.
std::string nearest_section(std::string_view section);
/// The secret in the value of a key with this name, which may be misspelled or in the wrong table.
Secret likely_secret(std::string_view name);

}  // namespace skald::config
