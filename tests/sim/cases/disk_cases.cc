// Scripted cases of disks with little or no room. Guard numbers refer to kv/host/guards.h, except
// for 140 and 629 (kv/range/guards.h) and 614 (mqtt/access/tenant/budget_guards.h).
#include <memory>
#include <string>

#include "kv/host/disk_room.h"
#include "kv/host/maintenance.h"
#include "kv/store/memory_engine.h"
#include "mqtt/access/tenant/free_disk.h"
#include "mqtt/access/tenant/share.h"
#include "tests/mqtt/broker/world.h"
#include "tests/sim/cases/cases.h"

namespace skald::sim {
namespace {

constexpr host::DiskRoom kNoDiskRoom{.free = 0};

/// Three nodes, of which one misses a megabyte for an offline session, and has no room for it.
struct FullFollower {
  FullFollower() {
    MqttConnection& reader = world.connect_to(leader.id().value, session);
    world.subscribe(reader, "#", codec::QoS::at_least_once);
    reader.disconnect();
  }

  void store(std::size_t megabytes) {
    MqttSession& writer = world.stage.session("w" + std::to_string(++writers), 0);
    writer.padding = 50'000;
    world.publish_all(world.connect_to(leader.id().value, writer), "a", 20 * megabytes);
  }
  void fall_behind(std::size_t megabytes = 1) {
    follower.crash();
    follower.disk_room = kNoDiskRoom;
    world.pass(5 * kSecond);
    store(megabytes);
    follower.start();
    world.pass(4 * kSecond);
  }
  bool is_behind() const {
    const auto applied = [](const MqttNode& node) {
      raft::Index sum = 0;
      for (const range::Range* range : node.ranges(StoreKind::inbox))
        sum += range->applier().applied().index;
      return sum;
    };
    return applied(follower) < applied(leader);
  }
  Violation catches_up_after_the_deletion() {
    if (!is_behind()) return {"P9", "a replica has taken data for which it has no room"};
    world.connect_to(leader.id().value, world.stage.session("r", 0));
    world.pass(15 * kSecond);
    return is_behind() ? Violation{"P9", "a full replica misses the deletion"} : Violation{};
  }

  static MqttNodeOptions with_quick_clients() {
    MqttNodeOptions options = broker::kThree;
    options.network_delay = 100;
    return options;
  }

  broker::World world{with_quick_clients()};
  std::size_t writers = 0;
  MqttSession& session = world.stage.session("r", broker::kHour);
  MqttNode& leader = world.cluster.node(world.node.leader_of("r"));
  MqttNode& follower = *world.cluster.nodes[leader.id().value % 3];
};

}  // namespace

/// Guards 620, 621: the other program takes all that is free, between any two looks of the node.
SKALD_MQTT_CASE(the_ballast_outlasts_a_program_that_fills_the_disk, 620, 621) {
  host::DiskRoom room{.free = 1000 << 20, .reserve = 256 << 20, .used = 30 << 20};
  for (int look = 0; look < 20; ++look) room.free = room.ballast = room.next_ballast();
  constexpr std::uint64_t kWrite = 64 << 10;
  for (std::uint64_t written = 0; written < room.used; written += kWrite) {
    if (room.free - room.ballast < kWrite) room.ballast = room.ballast_after_refusal(kWrite);
    if (room.free - room.ballast < kWrite) return {"P9", "no room to rewrite the data"};
    room.free -= kWrite;
  }
  return {};
}

/// Guard 627: a snapshot beside the replica that it replaces has taken a part of the reserve.
SKALD_MQTT_CASE(garbage_stops_no_tenant_that_holds_little, 627) {
  const host::DiskRoom room{.free = 200 << 20, .reserve = 256 << 20, .used = 1000 << 20};
  const std::uint64_t free = room.for_tenants(700 << 20);
  if (!tenant::may_grow(10 << 20, free)) return {"P9", "a modest tenant is refused"};
  if (tenant::may_grow(690 << 20, free) || room.for_tenants(room.used) > 0)
    return {"P9", "tenants fill the reserve"};
  return {};
}

/// Guard 627: one tenant has its share, and the log by which the node catches up takes all that was
/// free, and a third of the reserve. Another tenant has a stream of 16 MiB.
SKALD_MQTT_CASE(a_node_that_catches_up_leaves_room_to_a_large_stream, 627) {
  const host::DiskRoom room{.free = 32 << 20, .reserve = 48 << 20, .used = 224 << 20};
  tenant::StorageBudgets budgets;
  budgets.charge("greedy", {}, {153 << 20, 0});
  budgets.charge("plant", {}, {17 << 20, 0});
  budgets.measure({.free_disk = tenant::free_disk(room, budgets)});
  const auto share = [&](const char* of) { return budgets.room(of, tenant::Place::inboxes).share; };
  if (!tenant::may_grow(16 << 20, share("plant").disk)) return {"P6", "the stream refuses"};
  return share("greedy").disk > 0 ? Violation{"P9", "a tenant fills the reserve"} : Violation{};
}

/// Guard 614: a node has caught up with all that a tenant stored while the node was away.
SKALD_MQTT_CASE(a_tenant_beyond_its_share_leaves_room_to_another, 614) {
  const host::DiskRoom room{.free = 250 << 20, .reserve = 256 << 20, .used = 1000 << 20};
  tenant::StorageBudgets budgets;
  budgets.charge("greedy", {}, {room.used, 110 << 20});
  budgets.measure({.free_disk = tenant::free_disk(room, budgets), .memory = 100 << 20});
  const auto share = [&](const char* of) { return budgets.room(of, tenant::Place::inboxes).share; };
  if (std::min(share("modest").disk, share("modest").memory) < 10 << 20)
    return {"P6", "a modest tenant is refused"};
  if (share("greedy").memory > 0) return {"P9", "a tenant outgrows the memory"};
  return share("greedy").disk > 0 ? Violation{"P9", "a tenant fills the reserve"} : Violation{};
}

/// Guards 622, 623: a tenth of a store is erased while a backup reads it.
SKALD_MQTT_CASE(garbage_is_reclaimed_sooner_with_little_room, 622, 623) {
  const auto data = std::move(*store::DataStore::open(std::make_unique<store::MemoryEngine>()));
  const store::Space space = data->allocate_space();
  store::DataBatch all, erased;
  all.replicas.push_back({RangeId{1}, ReplicaId{1}, data->allocate_space(), {{{}, space}}, ""});
  all.applied.emplace_back(RangeId{1}, store::Applied{1, 1});
  for (int key = 0; key < 200; ++key) {
    all.put(space, std::to_string(key), std::string(100'000, 'x'));
    if (key < 20) erased.erase(space, std::to_string(key));
  }
  SKALD_ASSERT(data->write(all).ok());
  auto backup = *data->snapshot(RangeId{1});
  host::Ready ready;
  host::Maintenance maintenance(*data, ready, 64 << 20);
  maintenance.applied(erased);
  SKALD_ASSERT(data->write(erased).ok());
  std::uint64_t now_ms = 0;
  const auto compacts = [&](std::uint64_t free) {
    ready.clear();
    maintenance.tick(now_ms += 10'000, {.free = free});
    if (ready.tidy) maintenance.tidied({}, now_ms);
    return ready.tidy.has_value();
  };
  if (compacts(1 << 30)) return {"waste", "a compaction for little gain"};
  if (!compacts(8 << 20)) return {"P9", "garbage takes a quarter of the room"};
  if (compacts(8 << 20)) return {"waste", "a compaction that can free nothing"};
  backup.reset();
  return compacts(8 << 20) ? Violation{} : Violation{"P9", "garbage outlasts the backup"};
}

SKALD_MQTT_CASE(a_full_follower_catches_up_after_the_deletion, 625, 629) {
  FullFollower nodes;
  nodes.fall_behind();
  return nodes.catches_up_after_the_deletion();
}

SKALD_MQTT_CASE(a_full_leader_holds_no_log_and_a_full_follower_takes_no_snapshot, 624, 626) {
  FullFollower nodes;
  nodes.leader.disk_room = kNoDiskRoom;
  nodes.fall_behind();
  for (const range::Range* range : nodes.leader.ranges(StoreKind::inbox)) {
    if (range->held_log_bytes() > 0) return {"P9", "a full disk holds log for a follower"};
  }
  nodes.world.pass(10 * kSecond);
  return nodes.catches_up_after_the_deletion();
}

/// Guard 140: the follower's disk holds the range once, but not twice.
SKALD_MQTT_CASE(a_snapshot_takes_the_room_of_the_data_that_it_replaces, 140) {
  FullFollower nodes;
  nodes.leader.disk_room = kNoDiskRoom;
  nodes.store(9);
  nodes.follower.capacity.disk = 14 << 20;
  nodes.fall_behind(2);
  nodes.world.pass(10 * kSecond);
  return nodes.is_behind() ? Violation{"P9", "a replica stays behind"} : Violation{};
}

SKALD_MQTT_CASE(a_snapshot_that_is_too_large_takes_no_room, 628) {
  FullFollower nodes;
  nodes.leader.disk_room = kNoDiskRoom;
  nodes.follower.capacity.disk = 4 << 20;
  nodes.fall_behind(8);
  for (int look = 0; look < 1000; ++look, nodes.world.pass(10 * kMillisecond)) {
    if (nodes.follower.used_disk() > 1 << 20) return {"P9", "a hopeless snapshot takes room"};
  }
  return nodes.catches_up_after_the_deletion();
}

SKALD_MQTT_CASE(a_snapshot_waits_for_compactions_that_lack_room, 631) {
  FullFollower nodes;
  nodes.leader.disk_room = kNoDiskRoom;
  nodes.follower.crash();
  nodes.world.pass(5 * kSecond);
  nodes.store(16);
  nodes.follower.disk_room = {.free = 100 << 20, .backlog = 50 << 20};
  nodes.follower.start();
  nodes.world.pass(6 * kSecond);
  if (!nodes.is_behind()) return {"P9", "a snapshot outruns the compactions"};
  nodes.follower.disk_room.backlog = 0;
  nodes.world.pass(2 * kSecond);
  return nodes.is_behind() ? Violation{"P9", "a snapshot waits without need"} : Violation{};
}

/// Guard 630: snapshots come again and again, and each is abandoned.
SKALD_MQTT_CASE(a_snapshot_in_the_reserve_leaves_room_to_compact_it, 630) {
  constexpr std::uint64_t kChunk = 64 << 10;
  host::DiskRoom room{.free = 48 << 20, .reserve = 48 << 20, .used = 100 << 20};
  std::uint64_t staged = 0;
  for (; room.for_snapshots(staged) >= kChunk; staged += kChunk) room.free -= kChunk;
  if (staged == 0) return {"P9", "a full replica takes no snapshot at all"};
  return room.free < staged ? Violation{"P9", "no room to compact a snapshot"} : Violation{};
}

}  // namespace skald::sim
