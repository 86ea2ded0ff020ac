// Scripted cases of disks that are reset to snapshots (docs/internals/damage.md#rollbacks). Guard
// numbers refer to kv/host/guards.h, balancers/guards.h and mqtt/node/guards.h.
#include <string>

#include "tests/sim/cases/cases.h"
#include "tests/sim/nodes/site.h"

namespace skald::sim {
namespace {

/// Resets the disk of a node to a snapshot from before its last start.
void outdate(Site& site, MqttNode& node) {
  site.by.stop(node);
  const auto put_back = node.copy_disk();
  site.by.start(node);
  site.by.await_ready(node);
  site.pass(2 * kSecond);
  site.by.kill(node);
  put_back();
  site.by.start(node);
}

/// Node 3 has acknowledged messages that the two others have lost.
struct Parted : Site {
  Parted() : Site(3) {
    MqttConnection& reader = connect_to(1, stage.session("r", broker::kHour));
    subscribe(reader, "#", codec::QoS::at_least_once);
    reader.disconnect();
    pass(kSecond);
    const auto older = {(*this)[1].copy_disk(), (*this)[2].copy_disk()};
    publish_all(connect_to(3, stage.session("w", 0)), "a", 50);
    pass(kSecond);
    by.stop(newest);
    for (MqttNode* one : by.members()) by.kill(*one);
    for (const auto& put_back : older) put_back();
    for (MqttNode* one : by.members()) one->delete_counters();
    by.start((*this)[1]);
    by.start((*this)[2]);
    pass(10 * kSecond);
    by.start(newest);
    by.await("P17", [this] { return newest.directory().is_ahead() ? "" : "it does not notice"; });
  }

  MqttNode& newest = (*this)[3];
};

SKALD_MQTT_CASE(a_node_that_is_ahead_never_rebuilds, 925) {
  Parted site;
  site.newest.rot(Rot::kUnreadBit);
  site.pass(30 * kSecond);
  site.by.crash(site.newest);
  site.pass(30 * kSecond);
  if (site.newest.serves()) return {"P17", "it serves"};
  return site.by.violation();
}

/// The other nodes let an outdated node gossip, so nothing else keeps its vote from them.
SKALD_MQTT_CASE(an_outdated_node_makes_no_quorum, 923) {
  Site site(3);
  for (MqttNode* one : site.by.members()) one->scrub_time = 3600 * kSecond;
  outdate(site, site[3]);
  site.pass(5 * kSecond);
  site.by.kill(site[2]);
  site.pass(20 * kSecond);
  if (site[1].is_ready()) return {"P17", "an outdated node is part of a majority"};
  return site.by.violation();
}

/// Of two nodes only one votes, and it needs no other to commit.
SKALD_MQTT_CASE(an_outdated_single_voter_does_not_serve, 924) {
  Site site(2);
  MqttNode& voter = site.cluster.node(site[1].leader_of("r"));
  outdate(site, voter);
  site.pass(20 * kSecond);
  if (!voter.directory().is_outdated() || voter.serves()) return {"P17", "it goes on"};
  return site.by.violation();
}

SKALD_MQTT_CASE(data_that_is_set_aside_stays_until_it_is_deleted, 926) {
  Site site(3);
  outdate(site, site[3]);
  site.by.await("P17", [&] { return site[3].is_retired ? "" : "it does not rebuild"; });
  site.by.await_balance();
  MqttNode& next = *site.by.members().back();
  site.by.kill(next);
  next.forget_rebuild();
  site.by.start(next);
  site.by.await_ready(next);
  outdate(site, next);
  site.pass(30 * kSecond);
  if (next.is_retired) return {"P17", "the earlier data is replaced"};
  next.delete_set_aside();
  site.by.await("P17", [&] { return next.is_retired ? "" : "it does not rebuild again"; });
  return site.by.violation();
}

SKALD_MQTT_CASE(an_outdated_node_waits_for_room, 927) {
  Site site(3);
  MqttNode& node = site[3];
  outdate(site, node);
  node.capacity.disk = 0;
  site.pass(30 * kSecond);
  if (node.is_retired) return {"P17", "it rebuilds without room"};
  node.capacity.disk = 1 << 30;
  site.by.await("P17", [&] { return node.is_retired ? "" : "it does not rebuild"; });
  return site.by.violation();
}

}  // namespace
}  // namespace skald::sim
