// Identifies one simulator run by its kind of simulation ("world"), its seed, and the faults that
// are disabled.
#pragma once

#include <cstdint>
#include <string>

#include "tests/sim/engine/outcome.h"

namespace skald::sim {

enum class World : std::uint8_t {
  kGroup,   ///< one Raft group alone (group_world.h)
  kStores,  ///< stores with many ranges (store_world.h), and leases (lease_world.h)
  kMqtt,    ///< one or more nodes with MQTT clients (mqtt_world.h)
  kSplits,  ///< like kMqtt, while inbox ranges are split
  kKills,   ///< a cluster with MQTT clients, whose nodes die one after the other
  /// New nodes form a cluster with MQTT clients, and its membership changes (changes.h).
  kMembers,
  kRoom,      ///< like kMqtt, while another tenant fills small disks or memory (greedy_tenant.h)
  kWorkers,   ///< workers that fail, and delayed messages (workers_world.h)
  kStreams,   ///< writers and readers of a stream (streams_world.h)
  kReceipts,  ///< direct messages to devices that come and go (receipts_world.h)
  kProblems,  ///< lasting faults, which the nodes must name (problems_world.h)
  kMixed,     ///< random sets of features, whose settings change (mixed_world.h)
  kClocks,    ///< outages and wrong clocks, and when things end (clocks_world.h)
  kEdits,     ///< operators who edit the same objects at once (edits_world.h)
};
inline constexpr std::size_t kWorlds = 14;
constexpr bool is_mqtt(World world) { return world >= World::kMqtt; }
const char* name_of(World world);
/// Looks up a world by name, and stores it in `world`. Returns false if the name is unknown.
bool find_world(const std::string& name, World& world);

struct Case {
  World world = World::kGroup;
  std::uint64_t seed = 0;
  Reduction less;
  std::uint32_t nodes = 1;  ///< number of nodes; used only by the MQTT worlds
};

/// The default world of a seed: kGroup for even seeds, kStores for odd ones. MQTT worlds are never
/// the default, because their runs take longer.
World world_of(std::uint64_t seed);
Outcome run_case(const Case& one, bool loud);
std::string describe(const Case& one);
/// The command-line arguments that replay the case.
std::string replay(const Case& one);

}  // namespace skald::sim
