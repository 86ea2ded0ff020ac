// Decodes the payloads of Sparkplug B (Sparkplug 3.0, chapter 6) into JSON (docs/guides/rules.md).
//
// It keeps no state, so it knows neither the names nor the types that only a birth message has.
#pragma once

#include <string>
#include <string_view>

#include "config/base/result.h"
#include "mqtt/connectors/sink/sparkplug_wire.h"

namespace skald::sink {

/// Fails as checked_sparkplug() does, and for an integer whose sign depends on a type that it
/// lacks.
Result<std::string> sparkplug_json(std::string_view payload);
/// The value of one metric, if it has this type. Fails if that is too large.
Result<std::string> metric_value_json(const ProtoFields& metric, const DataType& type);

}  // namespace skald::sink
