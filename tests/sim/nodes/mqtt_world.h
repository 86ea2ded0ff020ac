// MQTT in the simulator: one node or a cluster of them, with real loop brokers and real ranges,
// scripted clients, and faults at any moment. What the clients saw goes to the checker of
// tests/chaos.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "tests/sim/engine/outcome.h"
#include "tests/sim/nodes/changes.h"
#include "tests/sim/nodes/mqtt_node.h"
#include "tests/sim/nodes/mqtt_scripts.h"

namespace skald::sim {

/// From this seed on, presence events are the only load.
inline constexpr std::uint64_t kFirstSeedOfPresence = 60'000'000;

struct MqttOptions {
  std::uint64_t seed = 0;
  MqttNodeOptions node;
  std::array<bool, kMqttLoads> loads{};
  std::uint32_t crashes = 0;
  std::uint32_t pauses = 0;
  std::uint32_t partitions = 0;
  std::uint32_t splits = 0;     // of inbox ranges
  std::uint32_t kills = 0;      // one after the other, each when all nodes serve again
  std::vector<Change> changes;  // of members, each with its own draw of the faults above
  std::size_t group_size = 3;
  Micros slow_sync =
      0;  // of a slow disk: each of its syncs takes so long, as long as the load lasts
  NetworkOptions network;          // between nodes
  Micros load_time = 8 * kSecond;  // with faults and load; then everything must come to rest
};
MqttOptions draw_mqtt_options(std::uint64_t seed, std::uint32_t nodes);
/// A long run whose only faults are kills.
void die_often(MqttOptions& options);
/// Blank nodes found a cluster, whose members then change.
void change_members(MqttOptions& options);
std::string describe(const MqttOptions& options);

/// Violations: an invariant of the checker, "a client's stream", "liveness".
/// `loud`: tells what happens, and prints the history of a run that fails.
Outcome run_mqtt(const MqttOptions& options, bool loud);

}  // namespace skald::sim
