// A dead letter is the message as it was published, with two more user properties at its end:
// `dead-letter-reason` and `dead-letter-queue`, the name of the queue that gave up on it.
//
// A publisher can send the same properties. So the record of a message counts the pairs that the
// broker has added (PublicationInfo::marks), and only those have a meaning.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "config/base/coding.h"

namespace skald::queue {

inline constexpr std::uint8_t kUserProperty = 0x26;

/// The marks of a message that was queued below level 2. Its properties have to be believed.
inline constexpr std::uint8_t kMarksUnknown = 0;
/// The marks of a message that is no dead letter. Each move to a queue of dead letters adds 1.
inline constexpr std::uint8_t kUnmarked = 1;
inline constexpr std::uint8_t kMarksMax = 31;

/// Appends a User Property (MQTT 5.0 3.3.2.3.7). Requires: `name` and `value` have at most 65,535
/// bytes each.
inline void put_user_property(std::string& out, std::string_view name, std::string_view value) {
  put_u8(out, kUserProperty);
  for (const std::string_view text : {name, value}) {
    put_be16(out, static_cast<std::uint16_t>(text.size()));
    out.append(text);
  }
}
/// Reads the next property and returns its value. Marks the reader as failed unless that property
/// is the user property `name`.
inline std::string_view read_user_property(Reader& reader, std::string_view name) {
  if (reader.u8() != kUserProperty || reader.raw(reader.be16()) != name) reader.fail();
  return reader.raw(reader.be16());
}

/// Returns `properties` with the two dead-letter properties appended. `name` is the source queue.
inline std::string as_dead_letter(std::string_view properties, std::string_view name,
                                  std::string_view reason = "max_deliveries") {
  std::string out(properties);
  put_user_property(out, "dead-letter-reason", reason);
  put_user_property(out, "dead-letter-queue", name);
  return out;
}

/// Turns a message into a dead letter of the queue `name`. `properties` then holds its properties.
void mark(auto& message, std::string& properties, std::string_view name, std::string_view reason) {
  message.properties = properties = as_dead_letter(message.properties, name, reason);
  if (message.info.marks != kMarksUnknown) ++message.info.marks;
}

struct Origin {
  std::string_view name;
  /// The message's properties, without the two that as_dead_letter() appended.
  std::string_view properties;
  std::string_view reason;
};

/// The inverse of as_dead_letter(); absent if the properties do not end like a dead letter's.
inline std::optional<Origin> origin_of(std::string_view properties) {
  constexpr std::uint8_t kPayloadFormat = 0x01;
  // Parse each property instead of searching, because Correlation Data may contain the same bytes.
  for (Reader reader(properties); !reader.rest().empty();) {
    Reader end(reader.rest());
    const std::string_view reason = read_user_property(end, "dead-letter-reason");
    const std::string_view name = read_user_property(end, "dead-letter-queue");
    if (end.done())
      return Origin{name, properties.substr(0, properties.size() - reader.rest().size()), reason};
    const std::uint8_t id = reader.u8();
    reader.raw(id == kPayloadFormat ? 1 : reader.be16());
    if (id == kUserProperty) reader.raw(reader.be16());
  }
  return std::nullopt;
}

/// Takes the last mark off a dead letter. Absent, and without a change, for any other message.
inline std::optional<Origin> unmark(std::string_view& properties, std::uint8_t& marks) {
  const std::optional<Origin> origin = marks == kUnmarked ? std::nullopt : origin_of(properties);
  if (!origin) return origin;
  properties = origin->properties;
  if (marks != kMarksUnknown) --marks;
  return origin;
}

}  // namespace skald::queue
