#include "tests/sim/cases/case.h"

#include <algorithm>

#include "tests/sim/nodes/clocks_world.h"
#include "tests/sim/nodes/edits_world.h"
#include "tests/sim/nodes/mixed_world.h"
#include "tests/sim/nodes/mqtt_world.h"
#include "tests/sim/nodes/problems_world.h"
#include "tests/sim/nodes/receipts_world.h"
#include "tests/sim/nodes/rollback_world.h"
#include "tests/sim/nodes/streams_world.h"
#include "tests/sim/nodes/workers_world.h"
#include "tests/sim/raft_group/group_world.h"
#include "tests/sim/stores/lease_world.h"
#include "tests/sim/stores/store_world.h"

namespace skald::sim {
namespace {

GroupOptions group_options(const Case& one) {
  GroupOptions options = draw_options(one.seed);
  reduce(options, one.less);
  return options;
}

StoreOptions store_options(const Case& one) {
  StoreOptions options = draw_store_options(one.seed);
  reduce(options, one.less);
  return options;
}

MqttOptions mqtt_options(const Case& one) {
  MqttOptions options = draw_mqtt_options(one.seed, one.nodes);
  if (one.world == World::kMembers) change_members(options);
  if (one.world == World::kRoom) run_out_of_room(options);
  const auto without = [&one](Fault fault) {
    return one.less.without[static_cast<std::size_t>(fault)];
  };
  if (without(Fault::kCrash)) options.crashes = 0;
  if (without(Fault::kPause)) options.pauses = 0;
  if (without(Fault::kPartition)) options.partitions = 0;
  if (without(Fault::kDiskSlow)) options.slow_sync = 0;
  if (one.world == World::kSplits && !without(Fault::kSplit)) options.splits = 6;
  if (one.world == World::kKills) die_often(options);
  if (one.less.safety != 0) options.load_time = std::min(options.load_time, one.less.safety);
  return options;
}

bool has_rollbacks(const Case& one) {
  return one.world == World::kMembers && is_seed_of_rollbacks(one.seed);
}

}  // namespace

const char* name_of(World world) {
  static constexpr const char* kNames[kWorlds] = {
      "group",   "stores",  "mqtt",     "splits",   "kills", "members", "room",
      "workers", "streams", "receipts", "problems", "mixed", "clocks",  "edits"};
  return kNames[static_cast<std::size_t>(world)];
}

bool find_world(const std::string& name, World& world) {
  for (std::size_t i = 0; i < kWorlds; ++i) {
    if (name != name_of(static_cast<World>(i))) continue;
    world = static_cast<World>(i);
    return true;
  }
  return false;
}

World world_of(std::uint64_t seed) { return seed % 2 == 0 ? World::kGroup : World::kStores; }

Outcome run_case(const Case& one, bool loud) {
  if (one.world == World::kWorkers) return run_workers({one.seed, one.nodes, one.less}, loud);
  if (one.world == World::kStreams) return run_streams({one.seed, one.nodes, one.less}, loud);
  if (one.world == World::kReceipts) return run_receipts({one.seed, one.nodes, one.less}, loud);
  if (one.world == World::kProblems) return run_problems({one.seed, one.nodes, one.less}, loud);
  if (one.world == World::kMixed) return run_mixed({one.seed, one.nodes, one.less}, loud);
  if (one.world == World::kClocks) return run_clocks({one.seed, one.nodes, one.less}, loud);
  if (one.world == World::kEdits) return run_edits({one.seed, one.nodes, one.less}, loud);
  if (has_rollbacks(one)) return run_rollbacks(one.seed, loud);
  if (is_mqtt(one.world)) return run_mqtt(mqtt_options(one), loud);
  if (one.world == World::kGroup) return GroupWorld(group_options(one), loud).run();
  if (Violation lease = run_leases(one.seed); !lease.none()) return {lease, {}, 0};
  return StoreWorld(store_options(one), loud).run();
}

std::string describe(const Case& one) {
  if (one.world == World::kWorkers) return "workers and delayed messages";
  if (one.world == World::kStreams) return "writers and readers of a stream";
  if (one.world == World::kReceipts) return "direct messages and their receipts";
  if (one.world == World::kProblems) return "lasting faults, and the list of problems";
  if (one.world == World::kMixed) return "a mix of features";
  if (one.world == World::kClocks) return "outages and wrong clocks";
  if (one.world == World::kEdits) return "overlapping edits";
  if (has_rollbacks(one)) return "rollbacks and clones";
  if (is_mqtt(one.world)) return describe(mqtt_options(one));
  return one.world == World::kGroup ? describe(group_options(one)) : describe(store_options(one));
}

std::string replay(const Case& one) {
  const std::string nodes = one.nodes > 1 ? " --nodes " + std::to_string(one.nodes) : "";
  return "--world " + std::string(name_of(one.world)) + nodes + " --seed " +
         std::to_string(one.seed) + describe(one.less);
}

}  // namespace skald::sim
