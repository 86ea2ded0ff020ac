// One message of a sink's queue, on its way to the target.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "mqtt/sink/envelope.h"

namespace skald::sink {

/// A property of MQTT 5, as its publisher has sent it.
struct Property {
  enum class Kind : std::uint8_t { text, binary, user };

  Kind kind = Kind::text;
  std::string_view name;  ///< "content_type", say; or the name of a user property
  std::string_view value;
};

/// A parsed message, which owns the bytes that its string views point to. If the message has no
/// envelope, `id` is empty.
class Message : public Envelope {
 public:
  /// `body` is the body of an MQTT 5 PUBLISH that this node has sent to the sink. It must have QoS
  /// 1, and no topic alias or subscription id. It is parsed without the codec, because the user
  /// properties added for sinks (envelope.h) may exceed the codec's limits.
  explicit Message(std::string_view body);
  Message(const Message&) = delete;
  Message& operator=(const Message&) = delete;

  std::size_t size() const { return bytes_.size(); }
  /// Encodes this message as a dead letter (mqtt/publication_codec.h). The sink publishes the
  /// result as a payload, to a topic that names the queue of dead letters.
  std::string as_dead_letter(std::string_view queue, std::string_view reason) const;

  std::uint16_t packet_id = 0;
  std::string_view topic;
  std::string_view payload;
  std::vector<Property> properties;

 private:
  const std::string bytes_;
  std::string_view encoded_;  // the envelope and the properties
};

/// Messages that go to the target together, in their order.
using Batch = std::vector<const Message*>;

}  // namespace skald::sink
