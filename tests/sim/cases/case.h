// One run that can be named: a world, a seed, and what is left out of it.
#pragma once

#include <cstdint>
#include <string>

#include "tests/sim/engine/outcome.h"

namespace skald::sim {

enum class World : std::uint8_t {
  kGroup,    ///< one Raft group alone (group_world.h)
  kStores,   ///< stores with many ranges (store_world.h), and leases (lease_world.h)
  kMqtt,     ///< a node with its brokers and clients (mqtt_world.h)
  kSplits,   ///< the same, and inbox ranges are split meanwhile
  kKills,    ///< a cluster whose nodes die one after the other, under MQTT
  kMembers,  ///< blank nodes found a cluster whose members change, under MQTT (changes.h)
};
inline constexpr std::size_t kWorlds = 6;
constexpr bool is_mqtt(World world) { return world >= World::kMqtt; }
const char* name_of(World world);
/// False: there is no such world.
bool find_world(const std::string& name, World& world);

struct Case {
  World world = World::kGroup;
  std::uint64_t seed = 0;
  Reduction less;
  std::uint32_t nodes = 1;  ///< of the worlds with MQTT
};

/// Where a seed runs if nothing else is said: even ones are groups, odd ones stores; none is MQTT,
/// whose runs take longer.
World world_of(std::uint64_t seed);
Outcome run_case(const Case& one, bool loud);
std::string describe(const Case& one);
/// The arguments that run it again.
std::string replay(const Case& one);

}  // namespace skald::sim
