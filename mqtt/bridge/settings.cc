#include "mqtt/bridge/settings.h"

#include <algorithm>

#include "mqtt/topic/topic.h"

namespace skald::bridge {
namespace {

std::string state_topic(const config::BridgeOptions& options, const std::string& name) {
  if (!options.state_topic.empty()) return options.state_topic;
  return std::string(topic::kBridgeStates) + name + "/state";
}

}  // namespace

Settings Settings::of(const config::BridgeOptions& options, const config::MqttOptions& mqtt) {
  Settings made{.options = options,
                .topics = {},
                .max_packet_size = mqtt.max_packet_size,
                .receive_maximum = mqtt.receive_maximum};
  for (const std::string& line : options.topics) {
    if (const auto topic = config::parse_bridge_topic(line)) made.topics.push_back(*topic);
  }
  return made;
}

std::string Settings::local_state_topic() const { return state_topic(options, options.name); }
std::string Settings::remote_state_topic() const {
  return state_topic(options, remote_client_id());
}

}  // namespace skald::bridge
