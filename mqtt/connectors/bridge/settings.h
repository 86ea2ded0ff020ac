// The settings of one bridge: its `[[bridge]]` table, and the limits of its node.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "config/base/release.h"
#include "config/options.h"
#include "config/queues.h"
#include "mqtt/state/retain/entry.h"

namespace skald::bridge {

/// Returns the default state topic of a bridge: $SYS/broker/connection/NAME/state.
std::string state_topic_of(std::string_view name);

struct Settings {
  config::BridgeOptions options;
  std::uint32_t level = kLevelNow;        // of the cluster
  std::uint16_t receive_maximum = 65535;  // the local node's Receive Maximum
  std::uint16_t send_maximum = 65535;     // its `mqtt.max_inflight`
  /// The local node's retained message of a topic, and the seconds that it has left, if it expires.
  using Retained = std::pair<retain::Entry, std::optional<std::uint64_t>>;
  std::function<Retained(std::string_view topic)> retained = [](std::string_view) {
    return Retained{};
  };
  /// True if an operator has erased the retained message of this topic at the local node.
  std::function<bool(std::string_view topic)> was_erased = [](std::string_view) { return false; };
  /// True if the local node has set the routes to the bridge's session (routes.h).
  std::function<bool()> has_routes = [] { return true; };

  /// Requires: `options` are those of a configuration that was accepted.
  static Settings of(const config::BridgeOptions& options, const config::MqttOptions& mqtt);
  /// True if the bridge must not connect to the other broker, so that its messages wait.
  bool only_collects() const { return options.paused || !options.lacks.empty(); }

  std::string tenant() const { return std::string(config::tenant_or_default(options.tenant)); }
  /// The bridge's client id at its own node. No other client can have it: see auth::kOwnClientIds.
  std::string local_client_id() const { return "$bridge/" + options.name; }
  const std::string& remote_client_id() const {
    return options.client_id.empty() ? options.name : options.client_id;
  }
  /// The topic on which the bridge publishes its state as a retained message: 1 for up, 0 for down.
  std::string local_state_topic() const;
  std::string remote_state_topic() const;
};

}  // namespace skald::bridge
