// A dead letter is the message as it was published, with two more user properties at its end:
// `dead-letter-reason` and `dead-letter-queue`, the name of the queue that gave up on it.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "config/base/coding.h"

namespace skald::queue {

inline constexpr std::uint8_t kUserProperty = 0x26;

/// Encoded properties up to the length of the queue's name (MQTT 5.0 3.3.2.3.7).
inline const std::string& dead_letter_mark() {
  static const std::string mark = [] {
    std::string out;
    for (const std::string_view text :
         {"dead-letter-reason", "max_deliveries", "dead-letter-queue"}) {
      if (text.starts_with("dead-letter")) put_u8(out, kUserProperty);
      put_be16(out, static_cast<std::uint16_t>(text.size()));
      out.append(text);
    }
    return out;
  }();
  return mark;
}

/// The properties of a message as a dead letter of the queue `name`.
inline std::string as_dead_letter(std::string_view properties, std::string_view name) {
  std::string out = std::string(properties) + dead_letter_mark();
  put_be16(out, static_cast<std::uint16_t>(name.size()));
  return out.append(name);
}

struct Origin {
  std::string_view name;
  std::string_view properties;  ///< as they were in that queue
};

/// The reverse; absent: these are not the properties of a dead letter. A publisher can write the
/// same properties, so the name gives no right.
inline std::optional<Origin> origin_of(std::string_view properties) {
  constexpr std::uint8_t kPayloadFormat = 0x01;
  // Property by property, because the mark may also be a part of Correlation Data.
  for (Reader reader(properties); !reader.rest().empty();) {
    if (const std::string_view rest = reader.rest(); rest.starts_with(dead_letter_mark())) {
      Reader end(rest.substr(dead_letter_mark().size()));
      const std::string_view name = end.raw(end.be16());
      if (end.done()) return Origin{name, properties.substr(0, properties.size() - rest.size())};
    }
    const std::uint8_t id = reader.u8();
    reader.raw(id == kPayloadFormat ? 1 : reader.be16());
    if (id == kUserProperty) reader.raw(reader.be16());
  }
  return std::nullopt;
}

}  // namespace skald::queue
