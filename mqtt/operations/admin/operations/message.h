// A message that an operator publishes, with its MQTT 5 properties.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "mqtt/operations/admin/operations/operation.h"

namespace skald::admin {

struct UserProperty {
  std::string name;   ///< the property's name, such as "trace-id"
  std::string value;  ///< its value, such as "4bf92f35"
  SKALD_RECORD(name, value)

  bool operator==(const UserProperty&) const = default;
};

/// An empty or zero property is not sent.
struct Message {
  std::string topic{};
  std::string payload{};
  std::uint64_t qos = 1;
  bool retain = false;
  bool payload_is_utf8 = false;
  std::string encoding{};  ///< of `payload` and `correlation_data`: "text" or "base64"
  std::uint64_t message_expiry_s = 0;
  std::string content_type{};
  std::string response_topic{};
  std::string correlation_data{};
  std::vector<UserProperty> user_properties{};
  SKALD_RECORD(topic, payload, qos, retain, payload_is_utf8, encoding, message_expiry_s,
               content_type, response_topic, correlation_data, user_properties)

  bool operator==(const Message&) const = default;
  Parameters parameters();
  /// Decodes base64, and rejects all that would make a PUBLISH malformed. It may be called again.
  Status check();
  /// As codec::PublishHead::forward_properties. Requires: check() has passed.
  std::string properties() const;
};

struct FailedMessage {
  std::uint64_t index = 0;  ///< its position in the batch, from 0
  std::string reason;       ///< why it has failed
  bool in_doubt = false;    ///< the message may have been published all the same
  SKALD_RECORD(index, reason, in_doubt)
};

struct BatchPublished {
  std::uint64_t published = 0;            ///< the number of messages that were published
  std::uint64_t without_subscribers = 0;  ///< those that nobody takes; known only for QoS 1 and 2
  std::vector<FailedMessage> failed;      ///< the messages that the node has refused
  SKALD_RECORD(published, without_subscribers, failed)
};

}  // namespace skald::admin
