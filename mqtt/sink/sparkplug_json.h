// Decodes the payloads of Sparkplug B (Sparkplug 3.0, chapter 6) into JSON (docs/guides/rules.md).
//
// It keeps no state, so it knows neither the names nor the types that only a birth message has.
#pragma once

#include <string>
#include <string_view>

#include "config/base/result.h"

namespace skald::sink {

/// Fails if `payload` is no protobuf message, or nests more than 16 levels deep.
Result<std::string> sparkplug_json(std::string_view payload);

}  // namespace skald::sink
