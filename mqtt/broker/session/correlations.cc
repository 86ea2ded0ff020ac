#include "mqtt/broker/session/correlations.h"

#include "config/base/coding.h"
#include "mqtt/state/inbox/receipt.h"

namespace skald::session {

using codec::Property;

/// Requires: `old` is the value of one of the properties.
static std::string with_value(std::string_view properties, std::string_view old,
                              std::string_view value) {
  std::string all(properties.begin(), old.begin() - 2);
  put_be16(all, static_cast<std::uint16_t>(value.size()));
  return all.append(value).append(old.end(), properties.end());
}

std::optional<std::string_view> find_property(std::string_view properties, Property wanted) {
  for (Reader reader(properties); !reader.rest().empty();) {
    const auto id = static_cast<Property>(reader.u8());
    const std::string_view value =
        reader.raw(id == Property::payload_format_indicator ? 1 : reader.be16());
    if (id == wanted) return value;
    if (id == Property::user_property) reader.raw(reader.be16());
  }
  return std::nullopt;
}

std::size_t Correlations::key_of(Use use, std::string_view value) {
  return std::hash<std::string_view>{}(value) + std::to_underlying(use);
}

bool Correlations::is_used(Use use, std::string_view value) const {
  return until_ms_.contains(key_of(use, value)) ||
         (use != Use::by_command && crowded_until_ms_ > swept_ms_);
}

void Correlations::note(Use use, std::string_view value, mqtt::TimeMs now_ms) {
  const bool fits = until_ms_.size() < kMost || use == Use::by_command;
  (fits ? until_ms_[key_of(use, value)] : crowded_until_ms_) = now_ms + kKeepMs;
}

std::string Correlations::to_send(const mqtt::PublicationView& message, mqtt::TimeMs now_ms) {
  if (now_ms >= swept_ms_ + 1000) {
    absl::erase_if(until_ms_, [now_ms](const auto& one) { return one.second <= now_ms; });
    swept_ms_ = now_ms;
  }
  const auto topic = find_property(message.properties, Property::response_topic);
  const auto data = find_property(message.properties, Property::correlation_data);
  const bool is_command = topic && inbox::is_direct(message.info);
  if (topic && !is_command) note(Use::response_topic, *topic, now_ms);
  if (!data || data->size() > UINT16_MAX - kSuffix.size()) return {};
  // Otherwise a publisher could add the suffix itself.
  if (data->ends_with(kSuffix) || is_used(is_command ? Use::by_other : Use::by_command, *data))
    return with_value(message.properties, *data, std::string(*data).append(kSuffix));
  note(is_command ? Use::by_command : Use::by_other, *data, now_ms);
  return {};
}

bool Correlations::take_answer(mqtt::PublicationView& publish, std::string_view topic,
                               std::string& buffer) const {
  const auto data = find_property(publish.properties, Property::correlation_data);
  if (!data) return !is_used(Use::response_topic, topic);
  if (!data->ends_with(kSuffix)) return is_used(Use::by_command, *data);
  const std::string_view plain = data->substr(0, data->size() - kSuffix.size());
  publish.frame = {};
  publish.properties = buffer = with_value(publish.properties, *data, plain);
  return !is_used(Use::by_command, plain);
}

}  // namespace skald::session
