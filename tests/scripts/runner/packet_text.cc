#include "tests/scripts/runner/packet_text.h"

#include "config/base/coding.h"
#include "config/base/hex.h"
#include "config/keys.h"
#include "mqtt/protocol/codec/reasons.h"
#include "mqtt/protocol/codec/writer.h"

namespace skald::script {

namespace {

using codec::Property;

struct TextProperty {
  Property id;
  const char* name;
};
constexpr TextProperty kTextProperties[] = {{Property::content_type, "content-type"},
                                            {Property::response_topic, "response-topic"},
                                            {Property::correlation_data, "correlation"}};

/// Long texts are cut, and tell their size. JSON stays readable.
std::string in_quotes(std::string_view text) {
  constexpr std::size_t kShownMax = 600;
  if (text.size() > kShownMax || text.find(std::string(20, '.')) != text.npos)
    return in_quotes(text.substr(0, 12)) + " (" + std::to_string(text.size()) + " bytes)";
  const char* const quote = !text.contains('"') ? "\"" : "'";
  return quote + config::escaped(text) + quote;
}

template <class T>
std::string field(const char* name, const std::optional<T>& value) {
  if (!value) return {};
  if constexpr (std::is_same_v<T, std::string>) {
    return std::string(" ") + name + "=" + in_quotes(*value);
  } else {
    return std::string(" ") + name + "=" + std::to_string(static_cast<std::uint64_t>(*value));
  }
}

std::string reason_text(codec::ReasonCode reason) {
  if (reason == codec::ReasonCode::success) return {};
  return " 0x" + hex_text(std::string(1, static_cast<char>(reason))) + " " + codec::name(reason);
}

std::string details_of(const auto& packet) {
  std::string text = field("reason", packet.reason_string);
  for (const auto& [name, value] : packet.user_properties)
    text += " " + name + ":" + in_quotes(value);
  return text;
}

std::string properties_text(std::string_view encoded) {
  std::string text;
  for (Reader in(encoded); in.ok() && !in.done();) {
    const auto id = static_cast<Property>(in.u8());
    if (id == Property::payload_format_indicator) {
      text += in.u8() == 1 ? " utf8" : " utf8=0";
      continue;
    }
    const std::string_view first = in.raw(in.be16());
    if (id == Property::user_property)
      text += " " + config::escaped(first) + ":" + in_quotes(in.raw(in.be16()));
    for (const TextProperty& one : kTextProperties) {
      if (one.id == id) text += field(one.name, std::optional(std::string(first)));
    }
  }
  return text;
}

std::string publish_text(const session::testing::Message& message, const std::string& id) {
  std::string text =
      "PUBLISH" + id + " " + config::escaped(message.topic) + " " + in_quotes(message.payload);
  if (message.qos != codec::QoS::at_most_once) text += field("qos", std::optional(message.qos));
  if (message.retain) text += " retain";
  if (message.dup) text += " dup";
  for (const std::uint32_t one : message.subscription_ids)
    text += field("subscription", std::optional(one));
  if (message.alias != 0)
    text += field(message.topic_sent ? "alias" : "by-alias", std::optional(message.alias));
  return text + field("expiry", message.expiry_s) + properties_text(message.properties);
}

std::string connack_text(const codec::Connack& ack, bool limits) {
  std::string text =
      "CONNACK" + reason_text(ack.reason) + (ack.session_present ? " session-present" : "") +
      field("assigned", ack.assigned_client_id) + field("session-expiry", ack.session_expiry_s) +
      field("keep-alive", ack.server_keep_alive_s) +
      field("response-information", ack.response_information) +
      field("server", ack.server_reference) + details_of(ack);
  if (!limits) return text;
  return text + field("receive-maximum", ack.receive_maximum) +
         field("maximum-qos", ack.maximum_qos) + field("retain", ack.retain_available) +
         field("maximum-packet-size", ack.maximum_packet_size) +
         field("topic-aliases", ack.topic_alias_maximum) +
         field("wildcards", ack.wildcard_subscription_available) +
         field("subscription-ids", ack.subscription_identifiers_available) +
         field("shared", ack.shared_subscription_available);
}

/// A granted QoS shows as its number, and an UNSUBACK's success as 0.
std::string reasons_text(const auto& ack) {
  std::string text;
  for (const codec::ReasonCode reason : ack.reasons) {
    const int code = static_cast<int>(reason);
    text +=
        (text.empty() ? "" : ",") + (code <= 2 ? " " + std::to_string(code) : reason_text(reason));
  }
  return text + details_of(ack);
}

}  // namespace

std::string packet_text(const session::testing::Received& received, Shown shown) {
  const auto id_of = [&shown](const auto& one) {
    return shown.packet_ids && one.packet_id != 0 ? " #" + std::to_string(one.packet_id) : "";
  };
  if (const auto* message = std::get_if<session::testing::Message>(&received))
    return publish_text(*message, id_of(*message));
  const auto& packet = std::get<codec::ControlPacket>(received);
  if (const auto* ack = std::get_if<codec::Ack>(&packet))
    return codec::name(ack->type) + id_of(*ack) + reason_text(ack->reason) + details_of(*ack);
  if (const auto* ack = std::get_if<codec::Suback>(&packet)) return "SUBACK" + reasons_text(*ack);
  if (const auto* ack = std::get_if<codec::Unsuback>(&packet))
    return "UNSUBACK" + reasons_text(*ack);
  if (const auto* ack = std::get_if<codec::Connack>(&packet))
    return connack_text(*ack, shown.limits);
  if (const auto* end = std::get_if<codec::Disconnect>(&packet))
    return "DISCONNECT" + reason_text(end->reason) + field("server", end->server_reference) +
           details_of(*end);
  return session::testing::text_of(received);
}

codec::UserProperties take_user_properties(Words& words, const std::string& option) {
  codec::UserProperties all;
  for (const std::string& one : words.options(option)) {
    if (!one.contains('=')) throw ScriptError(option + " takes NAME=VALUE");
    all.emplace_back(one.substr(0, one.find('=')), one.substr(one.find('=') + 1));
  }
  return all;
}

std::string take_properties(Words& words, const std::string& prefix) {
  std::string encoded;
  if (words.flag(prefix + "utf8"))
    codec::put_byte_property(Property::payload_format_indicator, 1, encoded);
  for (const TextProperty& one : kTextProperties)
    codec::put(one.id, words.option(prefix + one.name), encoded);
  codec::put_user_properties(take_user_properties(words, prefix + "property"), encoded);
  return encoded;
}

}  // namespace skald::script
