#include "mqtt/bridge/settings.h"

#include <algorithm>

#include "mqtt/topic/topic.h"

namespace skald::bridge {

std::string state_topic_of(std::string_view name) {
  return std::string(topic::kBridgeStates).append(name).append("/state");
}

Settings Settings::of(const config::BridgeOptions& options, const config::MqttOptions& mqtt) {
  Settings made{.options = options,
                .topics = {},
                .max_packet_size = mqtt.max_packet_size,
                .receive_maximum = mqtt.receive_maximum,
                .send_maximum = mqtt.max_inflight};
  for (const std::string& line : options.topics) {
    if (const auto topic = config::parse_bridge_topic(line)) made.topics.push_back(*topic);
  }
  return made;
}

std::vector<std::string> Settings::former_filters() const {
  std::vector<std::string> all;
  for (const std::string& line : options.former_topics) {
    if (const auto topic = config::parse_bridge_topic(line); topic && topic->in)
      all.push_back(topic->remote_filter());
  }
  return all;
}

std::string Settings::local_state_topic() const {
  return options.state_topic.empty() ? state_topic_of(options.name) : options.state_topic;
}

std::string Settings::remote_state_topic() const {
  return options.state_topic.empty() ? state_topic_of(remote_client_id()) : options.state_topic;
}

}  // namespace skald::bridge
