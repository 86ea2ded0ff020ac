// Simulates one MQTT node or a cluster, using the real broker and range code, scripted clients and
// random faults. The checker of tests/chaos verifies the clients' history.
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

/// From this seed on, only the presence-event workload runs.
inline constexpr std::uint64_t kFirstSeedOfPresence = 60'000'000;
/// From this seed on, devices that change their client ids run beside it.
inline constexpr std::uint64_t kFirstSeedOfNewIds = 70'000'000;

struct MqttOptions {
  std::uint64_t seed = 0;
  MqttNodeOptions node;
  std::array<bool, kMqttLoads> loads{};
  std::uint32_t crashes = 0;
  std::uint32_t pauses = 0;
  std::uint32_t partitions = 0;
  std::uint32_t splits = 0;  // number of attempts to split an inbox range
  std::uint32_t kills = 0;   // number of node kills; a kill happens only while all nodes serve
  // Membership changes. The faults above are injected anew during each change.
  std::vector<Change> changes;
  std::size_t group_size = 3;
  bool has_limits = false;  // see checker::Options
  // If set, the smallest node has this capacity, and a greedy tenant fills it (greedy_tenant.h).
  std::optional<tenant::Amount> room;
  Micros slow_sync = 0;            // extra delay of each sync on one node's disk during load
  NetworkOptions network;          // the network between the nodes
  Micros load_time = 8 * kSecond;  // duration of the phase with load and faults
};
MqttOptions draw_mqtt_options(std::uint64_t seed, std::uint32_t nodes);
/// Configures a long run in which the only faults are killed nodes.
void die_often(MqttOptions& options);
/// Configures a run in which new nodes form a cluster, and its membership then changes.
void change_members(MqttOptions& options);
/// Configures a run in which the workload belongs to a modest tenant, and room runs out.
void run_out_of_room(MqttOptions& options);
std::string describe(const MqttOptions& options);

/// Runs the simulation. It fails if an invariant of the checker is broken, a client receives
/// invalid data, or progress stops. With `loud`, prints the events, and the history of a failed
/// run.
Outcome run_mqtt(const MqttOptions& options, bool loud);

}  // namespace skald::sim
