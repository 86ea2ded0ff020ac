#include "mqtt/connectors/bridge/settings.h"

#include "mqtt/protocol/topic/topic.h"

namespace skald::bridge {

std::string state_topic_of(std::string_view name) {
  return std::string(topic::kBridgeStates).append(name).append("/state");
}

Settings Settings::of(const config::BridgeOptions& options, const config::MqttOptions& mqtt) {
  return {.options = options,
          .receive_maximum = mqtt.receive_maximum,
          .send_maximum = mqtt.max_inflight};
}

std::string Settings::local_state_topic() const {
  return options.state_topic.empty() ? state_topic_of(options.name) : options.state_topic;
}

std::string Settings::remote_state_topic() const {
  return options.state_topic.empty() ? state_topic_of(remote_client_id()) : options.state_topic;
}

}  // namespace skald::bridge
