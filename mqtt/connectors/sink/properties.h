// The properties of MQTT 5 that a sink passes on, on the wire and as JSON (docs/guides/sinks.md).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "config/base/result.h"

namespace skald::sink {

/// A property of MQTT 5, as its publisher has sent it. It does not own its bytes.
struct Property {
  enum class Kind : std::uint8_t { text, binary, user };

  Kind kind = Kind::text;
  std::string_view name;  ///< "content_type", say; or the name of a user property
  std::string_view value;
};
using Properties = std::vector<Property>;

/// Parses the properties of a PUBLISH. The result points into `encoded`.
Properties read_properties(std::string_view encoded);
/// The inverse of read_properties().
void put_properties(std::string& out, const Properties& properties);

/// Appends the properties as a JSON object.
void put_properties_json(std::string& out, const Properties& properties);
/// Encodes such an object for a PUBLISH. Fails if it has another key, or a value that MQTT forbids.
Result<std::string> encode_properties_json(std::string_view json);

}  // namespace skald::sink
