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

/// Its views point into itself. Without an envelope, `id` is empty.
class Message : public Envelope {
 public:
  /// `body`: of a PUBLISH of MQTT 5 with QoS 1 from the own node, without alias or subscription id.
  /// The codec does not read it, because the envelope may take it over the limits for clients.
  explicit Message(std::string_view body);
  Message(const Message&) = delete;
  Message& operator=(const Message&) = delete;

  std::size_t size() const { return bytes_.size(); }
  /// The payload of the publish by which a sink stores this as a dead letter: a publication
  /// (mqtt/publication_codec.h). The topic of that publish names the queue of dead letters.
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
