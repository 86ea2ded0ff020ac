// Scripted cases for a cluster that grows and shrinks (P10): moves of replicas, counts of voters,
// and edge nodes. Guard numbers refer to balancers/guards.h.
#include <algorithm>
#include <string>

#include "balancers/cluster/cluster.h"
#include "kv/host/store_id.h"
#include "mqtt/node/stores/epoch_ends.h"
#include "tests/sim/cases/cases.h"
#include "tests/sim/nodes/site.h"

namespace skald::sim {
namespace {

std::size_t inbox_seats(const MqttNode& node) {
  return std::ranges::count_if(node.replicas(), [&node](const auto& one) {
    return one.first == StoreKind::inbox &&
           balancers::voters_among(one.second, {store_of(node.id())}) > 0;
  });
}

}  // namespace

SKALD_MQTT_CASE(nine_nodes_even_out_and_come_to_rest, 449) {
  Site site(3);
  for (int i = 0; i < 6; ++i) site.by.add();
  site.by.await_even();
  const auto placement = [&site] {
    std::vector<std::vector<std::pair<StoreKind, range::Descriptor>>> all;
    for (const MqttNode* node : site.by.members()) all.push_back(node->replicas());
    return all;
  };
  const auto before = placement();
  site.pass(30 * kSecond);
  return placement() == before ? site.by.violation() : Violation{"P10", "replicas go on moving"};
}

SKALD_MQTT_CASE(ranges_of_one_voter_spread_over_five_nodes, 452) {
  Site site(5);
  site.by.set_voters(1);
  site.by.await_even();
  return site.by.violation();
}

/// Guard 450: a change of members times out, and the copy must not begin again.
SKALD_MQTT_CASE(a_move_outlasts_the_timeout_of_its_change, 450) {
  Site site(3);
  MqttNode& slow = site.by.add();
  slow.chunk_delay = 1000 * kSecond;
  site.by.await_ready(slow);
  site.pass(10 * kSecond);
  const auto copies = [&] {
    std::set<std::pair<RangeId, ReplicaId>> all;
    for (const auto& [store, range] : site[1].replicas()) {
      if (const range::Replica* there = range.on(store_of(slow.id())))
        all.emplace(range.id, there->id);
    }
    return all;
  };
  const auto before = copies();
  site.pass(2 * timing::kCatchUpTicks * timing::kTickUs);
  if (!std::ranges::includes(copies(), before)) return {"P10", "a move is given up"};
  slow.chunk_delay = 0;
  site.by.await_even(400 * kSecond);
  return site.by.violation();
}

SKALD_MQTT_CASE(a_full_node_gets_replicas_only_when_it_has_room, 451) {
  Site site(3);
  MqttNode& full = site.by.add();
  full.capacity.disk = 0;
  site.pass(20 * kSecond);
  if (inbox_seats(full) > 0) return {"P9", "a full node gets a replica"};
  full.capacity = kBoundless;
  site.by.await_even();
  return site.by.violation();
}

SKALD_MQTT_CASE(the_file_of_one_node_changes_no_count, 453) {
  Site site(3);
  MqttNode& other =
      site.cluster.add([](config::Options& file) { file.inbox_store.voter_count = 1; });
  site.by.start(other);
  for (int i = 0; i < 400; ++i, site.pass(100 * kMillisecond)) {
    for (const MqttNode* node : site.by.members()) {
      for (const auto& [store, range] : node->replicas()) {
        if (range.replicas.size() < 3) return {"P5", "a range has lost its copies"};
      }
    }
  }
  return inbox_seats(other) > 0 ? Violation{} : Violation{"sanity", "the node has no replica"};
}

SKALD_MQTT_CASE(edge_nodes_count_for_no_quorum, 454) {
  Site site(3);
  for (int i = 0; i < 3; ++i) site.by.add(config::NodeRole::edge);
  site.pass(20 * kSecond);
  site.by.await_balance();
  for (const std::size_t number : {3U, 4U, 5U, 6U}) site.by.kill(site[number]);
  site.pass(2 * timing::kUnreadyUs);
  return site[1].is_ready() ? site.by.violation() : Violation{"edge", "a quorum is lost"};
}

/// Guard 455: one edge node dies, and another is cut off for as long. That one must return as an
/// edge node.
SKALD_MQTT_CASE(silent_edge_nodes_are_forgotten_and_may_return, 455) {
  Site site(3);
  for (int i = 0; i < 2; ++i) site.by.await_ready(site.by.add(config::NodeRole::edge));
  site.by.kill(site[4]);
  site[4].is_retired = true;
  site.cut_off(5, true);
  site.pass(timing::kForgetEdgeUs + 10 * kSecond);
  if (nodes_known_to(site[1]) != "3" || !site[1].directory().removed.empty())
    return {"edge", "something is left of an edge node"};
  site.cut_off(5, false);
  site.pass(20 * kSecond);
  return site.in_balance();
}

SKALD_MQTT_CASE(a_removed_node_publishes_no_will, 456) {
  Site site(4);
  MqttConnection& watcher = site.connect_to(1, site.stage.session("watcher", 0));
  site.subscribe(watcher, "will", codec::QoS::at_least_once);
  for (int i = 0; i < 3000; ++i) {
    site.begin_to_connect(
        4, site.stage.session(std::to_string(i), 0),
        MqttWill{.message = site.stage.history.new_message(), .topic = "will", .retain = true});
  }
  site.pass(5 * kSecond);
  site.by.remove(site[4]);
  const auto is_open = [](const auto& one) { return one->is_open(); };
  site.by.await("wills", [&] {
    if (std::ranges::count_if(site.placed, is_open) == 1) return "";
    if (!site[4].may_act()) site.by.fail({"wills", "the node has clients, but no leases"});
    return "its clients stay";
  });
  site.pass(20 * kSecond);
  if (site[4].serves()) return {"removal", "the node goes on serving"};
  return site.delivered(watcher) == 0 ? site.by.violation() : Violation{"wills", "a will is false"};
}

SKALD_MQTT_CASE(a_removal_passes_over_a_node_that_cannot_write, 457) {
  Site site(5, 3);
  site.by.await_even();
  site[5].break_data(StoreKind::inbox, 1000 * kSecond);
  for (int i = 0; i < 20; ++i)
    site.begin_to_connect(2, site.stage.session(std::to_string(i), broker::kHour));
  site.pass(5 * kSecond);
  site.by.remove(site[1]);
  site.by.await("removal", [&] { return site[1].serves() ? "it does not finish" : ""; });
  return site.by.violation();
}

/// Otherwise the sessions of a dead node would stay online there, and their wills unpublished.
SKALD_MQTT_CASE(the_end_of_an_epoch_reaches_the_child_of_an_unknown_split) {
  range::Descriptor range;
  range.id = RangeId{1};
  route::RouteTable known;
  known.learn(range);
  const LivenessEpoch epoch{NodeId{1}, EpochNumber{1}};
  stores::EpochEnds ends(StoreKind::inbox, 1);
  ends.end(epoch);
  SKALD_ASSERT(ends.tick(0, known).size() == 1);
  range::Reply reply;
  reply.descriptors.emplace_back(range).boundary.end = "m";
  ends.answered(epoch, range.id, reply, known);
  return ends.take_ended(known).empty() ? Violation{}
                                        : Violation{"wills", "half the keys are missed"};
}

/// The delivery waits on the way to the old connection's node, ahead of the order to close it.
SKALD_MQTT_CASE(a_replaced_connection_gets_nothing_when_its_node_returns) {
  broker::World world(broker::kThree);
  const std::size_t leader = world.node.leader_of("c").value;
  std::size_t away = 1;
  while (away == leader || away == world.node.leader_of_dist().value) ++away;
  MqttConnection& old = world.connect_to(away, world.stage.session("c", broker::kHour));
  world.subscribe(old, "a", codec::QoS::exactly_once);
  MqttConnection& writer = world.connect_to(leader, world.stage.session("w", 0));
  world.cluster.nodes[away - 1]->pause(2700 * kMillisecond);
  writer.publish("a", codec::QoS::exactly_once);
  world.pass(1500 * kMillisecond);
  const MqttConnection& next =
      world.begin_to_connect(leader, world.stage.session("c", broker::kHour));
  world.pass(5 * kSecond);
  if (world.delivered(next) != 1) return {"I1", "the new connection lacks the message"};
  return world.delivered(old) == 0 ? Violation{} : Violation{"I2", "both connections have it"};
}

SKALD_MQTT_CASE(the_only_link_between_two_voters_may_not_stop, 458) {
  Site site(3);
  site.cut(2, 3, true);
  site.pass(2 * timing::kConnectionSilenceUs);
  const auto may_stop = [](cluster::Cluster& cluster) { return cluster.may_stop(NodeId{1}); };
  if (site[1].command(may_stop)) return {"readiness", "the node may stop"};
  site.cut(2, 3, false);
  site.by.await("readiness", [&] { return site[1].command(may_stop) ? "" : "it may never stop"; });
  return site.by.violation();
}

}  // namespace skald::sim
