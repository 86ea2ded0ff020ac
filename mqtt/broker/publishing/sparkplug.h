// Builds the retained copies of birth messages that a "Sparkplug Aware" server must publish
// (Sparkplug 3.0).
#pragma once

#include <algorithm>
#include <string>

#include "mqtt/protocol/publication.h"
#include "mqtt/protocol/topic/reserved.h"
#include "mqtt/protocol/topic/topic.h"

namespace skald::broker {

using topic::kCertificates;

inline bool is_birth(std::string_view topic) {
  return topic::matches("spBv1.0/+/NBIRTH/+", topic) ||
         topic::matches("spBv1.0/+/DBIRTH/+/+", topic);
}

/// Returns the retained copy, or null if the publication is not a birth message.
inline mqtt::PublicationRef certificate_of(const mqtt::PublicationView& birth) {
  if (!is_birth(birth.topic)) return {};
  const std::string name = std::string(kCertificates).append(birth.topic);
  if (topic::check_name(name) != topic::Refusal::none) return {};
  mqtt::PublicationInfo info = birth.info;
  info.retain = true;
  info.qos = std::min(info.qos, codec::QoS::at_least_once);
  // Use another publisher id, so that receivers do not drop the birth as a duplicate of this copy.
  ++info.publisher.session;
  return mqtt::Publication::make(info, birth.tenant, name, birth.properties, birth.payload);
}

}  // namespace skald::broker
