#include "mqtt/operations/admin/operations/message.h"

#include <utility>

#include "mqtt/access/auth/base64.h"
#include "mqtt/operations/admin/operations/topics.h"
#include "mqtt/protocol/codec/limits.h"
#include "mqtt/protocol/codec/utf8.h"
#include "mqtt/protocol/codec/writer.h"

namespace skald::admin {

namespace {

/// A node refuses a packet with more, also in a bridge. A property takes 5 bytes beside its texts.
constexpr std::size_t kPropertyTextBytes =
    codec::kUserPropertyBytesMax - 5 * codec::kUserPropertiesMax;

bool is_property_text(std::string_view text) {
  return text.size() <= UINT16_MAX && codec::is_mqtt_string(text);
}

Status decode_base64(const char* name, std::string& text) {
  std::optional<std::string> bytes = text.empty() ? std::string() : auth::from_base64(text);
  if (!bytes) return Error{std::string(name) + " is not base64"};
  text = std::move(*bytes);
  return {};
}

Status check_properties(const Message& message) {
  if (!codec::is_mqtt_string(message.content_type)) return Error{"content_type must be text"};
  if (!codec::is_topic_name(message.response_topic))
    return Error{"response_topic must be a topic name, without wildcards"};
  if (message.correlation_data.size() > UINT16_MAX)
    return Error{"correlation_data has more than 65535 bytes"};
  for (const UserProperty& one : message.user_properties) {
    if (!is_property_text(one.name) || !is_property_text(one.value))
      return Error{"each name and value in user_properties must be text of at most 65535 bytes"};
  }
  return {};
}

}  // namespace

Parameters Message::parameters() {
  static constexpr std::string_view kEncodings[] = {"text", "base64"};
  return {
      topic_parameter(topic),
      {"payload", as_data(&payload), "payload", "text such as open, or Base64; see the encoding"},
      {"qos", between(&qos, 0, 2), "--qos", "0, 1 or 2"},
      {"retain", &retain, "--retain", "retain the message for later subscribers"},
      {"payload_is_utf8", &payload_is_utf8, "--utf8",
       "tell receivers that the payload is text, which it must be"},
      {"encoding", one_of(&encoding, kEncodings), "--encoding",
       "of payload and correlation data: text or base64"},
      {"message_expiry_s", any_32_bits(&message_expiry_s), "--message-expiry-s",
       "seconds after which it is no longer delivered; 0: never"},
      {"content_type", as_string(&content_type), "--content-type",
       "the type of the payload, such as application/json"},
      {"response_topic", as_string(&response_topic), "--response-topic", "the topic for an answer"},
      {.name = "correlation_data",
       .value = text_up_to(&correlation_data, UINT16_MAX / 3 * 4),
       .word = "--correlation-data",
       .help = "for the receiver to repeat in its answer; `send` refuses it with a response topic",
       .is_secret = true},
      {"user_properties",
       list_up_to(&user_properties, codec::kUserPropertiesMax, kPropertyTextBytes),
       "--user-property", "names and values, in order"}};
}

Status Message::check() {
  SKALD_RETURN_IF_ERROR(check_bounds(parameters()));  // for those of a batch
  if (topic::check_name(topic) != topic::Refusal::none || !codec::is_topic_name(topic))
    return Error{"invalid topic name"};
  if (encoding == "base64") {
    SKALD_RETURN_IF_ERROR(decode_base64("payload", payload));
    SKALD_RETURN_IF_ERROR(decode_base64("correlation_data", correlation_data));
    encoding.clear();
  }
  return check_properties(*this);
}

std::string Message::properties() const {
  using codec::Property;
  std::string properties;
  const auto put = [&properties](Property id, std::string_view value) {
    if (value.empty()) return;
    codec::put_id(id, properties);
    codec::put_string(value, properties);
  };
  if (payload_is_utf8) codec::put_byte_property(Property::payload_format_indicator, 1, properties);
  put(Property::content_type, content_type);
  put(Property::response_topic, response_topic);
  put(Property::correlation_data, correlation_data);
  for (const UserProperty& one : user_properties) {
    codec::put_id(Property::user_property, properties);
    codec::put_string(one.name, properties);
    codec::put_string(one.value, properties);
  }
  return properties;
}

}  // namespace skald::admin
