// Scripted cases for operating a cluster. They cover founding it, readiness, outdated data
// directories, and removing, replacing, draining and stopping nodes. Guard numbers refer to
// balancers/guards.h, gossip/guards.h and mqtt/node/guards.h.
#include <algorithm>
#include <string>

#include "balancers/cluster/cluster.h"
#include "kv/host/store_id.h"
#include "tests/sim/cases/cases.h"
#include "tests/sim/nodes/site.h"

namespace skald::sim {
namespace {

Result<std::string> remove_by(MqttNode& asked, const MqttNode& node) {
  return asked.command([&node](cluster::Cluster& cluster) { return cluster.remove(node.id()); });
}

void switch_replica_cnt(MqttNode& asked, bool on) {
  for (const StoreKind store : kStoreKinds) {
    const std::string name = std::string(store_name(store)) + ".replica_cnt";
    const auto command = [&](cluster::Cluster& to) {
      return to.controls().switch_balancer(name, on);
    };
    SKALD_ASSERT(asked.command(command).ok());
  }
}

/// The voters of the dist range, according to the node's own replica.
std::set<range::StoreId> dist_voters(const MqttNode& node) {
  return balancers::membership_of(node.replicas().front().second).voters;
}

MqttNode& other_dist_voter(Site& site, const MqttNode& than) {
  std::set<range::StoreId> voters = dist_voters(than);
  voters.erase(store_of(than.id()));
  return site.cluster.node(node_of(*voters.begin()));
}

}  // namespace

/// Guard 431: if the first seed node restarts with an empty disk, it must not create a second
/// cluster.
SKALD_MQTT_CASE(a_first_seed_that_lost_its_disk_founds_no_second_cluster, 431) {
  Site site(3);
  MqttNode& blank = site.by.replace(site[1], true);
  site.cut_off(4, true);
  site.pass(15 * kSecond);
  if (blank.directory().in_use) return {"one cluster", "a blank node has founded another one"};
  site.cut_off(4, false);
  return site.in_balance();
}

/// Guard 432: a new cluster must not serve clients until it can survive the loss of its first node.
SKALD_MQTT_CASE(a_new_cluster_serves_when_it_survives_the_loss_of_its_founder, 432) {
  Site site(3, 0, false);
  for (MqttNode* node : site.by.members()) site.by.start(*node);
  while (std::ranges::none_of(site.by.members(), &MqttNode::serves)) site.pass(kMillisecond);
  site.by.kill(site[1]);
  site.by.await_ready(site[2]);
  return site.by.violation();
}

/// Guard 433: a request to remove a node must be refused while a range has no quorum. The dist
/// range keeps three of its five voters, so it could record the removal.
SKALD_MQTT_CASE(no_node_is_removed_without_a_quorum, 433) {
  Site site(5);
  const auto replicas = site[1].replicas();
  const auto inbox =
      std::ranges::find_if(replicas, [](const auto& one) { return one.first == StoreKind::inbox; });
  std::set<range::StoreId> others = balancers::membership_of(inbox->second).voters;
  others.erase(store_of(site[1].id()));
  for (const range::StoreId one : others) site.by.kill(site.cluster.node(node_of(one)));
  site.pass(5 * kSecond);
  if (!remove_by(site[1], site.cluster.node(node_of(*others.begin())))) return {};
  return {"removal", "a removal is accepted that can never be carried out"};
}

/// Guard 434: the leaders of all ranges must learn that a node has been removed.
SKALD_MQTT_CASE(a_removal_reaches_the_leaders_of_all_ranges, 434) {
  Site site(4);
  SKALD_ASSERT(remove_by(site[2], site[1]).ok());
  site[1].is_retired = true;
  site.by.await("removal", [&] { return site[1].serves() ? "the node goes on serving" : ""; });
  return site.in_balance();
}

/// Guards 435, 436: in a cluster of two, the operator removes the founder, which has the only copy
/// of every session. The founder must keep serving until its ranges have moved.
SKALD_MQTT_CASE(a_removed_node_serves_and_is_heard_until_its_ranges_have_moved, 435, 436) {
  Site site(2);
  switch_replica_cnt(site[1], false);
  site.pass(kSecond);
  SKALD_ASSERT(remove_by(site[2], site[1]).ok());
  site.pass(2 * timing::kPartingUs);
  if (!site[1].may_act() || !site[2].is_ready()) return {"removal", "service ends too early"};
  switch_replica_cnt(site[2], true);
  site[1].is_retired = true;
  site.by.await("removal", [&] { return site[1].serves() ? "the node goes on serving" : ""; });
  return site.in_balance();
}

/// Guard 437: a node that was removed in its absence must learn of the removal when it returns,
/// although no node talks to it any more.
SKALD_MQTT_CASE(a_node_that_was_away_learns_of_its_removal, 437) {
  Site site(4);
  site.by.kill(site[4]);
  site[4].is_retired = true;
  site.by.remove(site[4]);
  for (MqttNode* one : site.by.members())
    site.by.await("removal", [one] { return nodes_known_to(*one) == "3" ? "" : "it is known"; });
  site.by.start(site[4]);
  site.by.await("removal", [&] { return site[4].directory().removed.empty() ? "it waits" : ""; });
  return site.by.violation();
}

/// Guard 481: a removed node must not serve clients after a restart.
SKALD_MQTT_CASE(a_removed_node_does_not_begin_to_serve, 481) {
  Site site(4);
  switch_replica_cnt(site[1], false);
  site.pass(kSecond);
  site.by.remove(site[4]);
  site.pass(2 * kSecond);
  site.by.crash(site[4]);
  site.pass(2 * timing::kWaitForVotersUs);
  return site[4].serves() ? Violation{"removal", "a removed node serves again"} : Violation{};
}

/// Guard 438: drained nodes must accept clients again when the last undrained node dies.
SKALD_MQTT_CASE(drained_nodes_take_clients_when_the_last_other_one_dies, 438) {
  Site site(3);
  site.by.drain(site[1], 10);
  site.by.drain(site[2], 10);
  site.pass(2 * kSecond);
  if (site[1].is_ready() || site[2].is_ready()) return {"drain", "a drained node is ready"};
  site.by.kill(site[3]);
  site.by.await("drain", [&] { return site[1].is_ready() ? "" : "no node takes clients"; });
  return site.by.violation();
}

SKALD_MQTT_CASE(a_drain_outlasts_a_restart) {
  Site site(3);
  site.by.drain(site[3], 10);
  site.pass(kSecond);
  for (Micros moment = 0; moment < 200 * kMillisecond; moment += 25 * kMillisecond) {
    site.by.stop(site[3]);
    site.pass(moment);
    site.by.start(site[3]);
    for (int i = 0; i < 1000; ++i) {
      site.pass(5 * kMillisecond);
      if (site[3].serves() && !site[3].state().is_drained())
        return {"drain", "a drained node takes clients after its restart"};
    }
    if (!site[3].serves()) return {"liveness", "the node does not serve"};
  }
  return {};
}

/// Guard 439: a new node at a dead node's address must replace the dead node as a voter.
SKALD_MQTT_CASE(a_new_node_at_the_address_of_a_dead_one_gets_its_seats, 439) {
  Site site(3);
  site.by.replace(site[2], true);
  return site.in_balance();
}

/// Guard 442: one of four nodes dies and is replaced. For some seconds, both the dead node and its
/// replacement seem alive. The ranges must not grow to five voters because of that.
SKALD_MQTT_CASE(four_nodes_keep_three_voters_when_one_is_replaced, 442) {
  // Each node votes in only some ranges. Each dies at ten moments between two plans of the
  // balancers.
  for (std::uint32_t run = 0; run < 40; ++run) {
    const Machine number = run % 4 + 1;
    Site site(4);
    site.pass((run / 4 + 1) * timing::kBalanceUs / 10);
    site.cut_off(number, true);  // so that the node dies silently
    site.by.replace(site[number], true);
    for (int i = 0; i < 100; ++i, site.pass(100 * kMillisecond)) {
      if (dist_voters(site[number % 4 + 1]).size() > 3) return {"replacement", "five voters"};
    }
    site.by.await_balance(10 * kSecond);
    if (!site.by.violation().none()) return site.by.violation();
  }
  return {};
}

/// Guard 447: a third node joins while the second node is down. It must not report ready, because
/// it has no copy of the sessions yet.
SKALD_MQTT_CASE(a_third_node_is_not_ready_while_the_second_is_silent, 447) {
  Site site(2);
  site.by.await_ready(site.by.replace(site[2], true));  // a replacement is not a third node
  site.by.kill(site[3]);
  MqttNode& third = site.by.add();
  site.pass(2 * timing::kWaitForVotersUs);
  if (third.is_ready()) return {"readiness", "a node is ready, and has no copy of any session"};
  site.by.start(site[3]);
  return site.in_balance();
}

/// Guard 448: while node 4 is cut off, a new node replaces it as a voter. Then node 5 dies. When
/// node 4 returns, it must become a voter again in place of node 5.
SKALD_MQTT_CASE(a_node_that_lost_its_seats_in_a_silence_gets_those_of_a_dead_one, 448) {
  Site site(5);
  site.cut_off(4, true);
  site.pass(2 * timing::kDeadUs);
  site.cut(4, 6, true);
  site.by.await_ready(site.by.add());
  site.by.kill(site[5]);
  site[5].is_retired = true;
  site.pass(2 * timing::kDeadUs);
  site.cut_off(4, false);
  return site.in_balance();
}

/// Guard 750: the cluster starts in two zones, and a node in a third zone joins later. After that,
/// every range must keep its quorum when one zone fails.
SKALD_MQTT_CASE(the_loss_of_one_of_three_zones_costs_no_quorum, 750) {
  Site site(2, 0, true, 3);
  MqttNode& late = site.cluster.add();
  late.is_retired = true;
  site.by.await_ready(site.by.add());
  late.is_retired = false;
  site.by.start(late);
  site.by.await_ready(late);
  site.pass(10 * kSecond);  // now that the new node is ready, give it time to replace voters
  for (const std::size_t of_first_zone : {1U, 4U}) site.by.kill(site[of_first_zone]);
  site.pass(2 * timing::kUnreadyUs);
  const auto margin = [](cluster::Cluster& cluster) { return std::to_string(cluster.margin()); };
  if (late.is_ready() && *late.command(margin) == "0") return site.by.violation();
  return {"zones", "a range has lost its quorum with one zone"};
}

/// Guard 440: a voter that is unreachable for only a few seconds must not be replaced.
SKALD_MQTT_CASE(a_voter_that_is_away_for_some_seconds_keeps_its_seat, 440) {
  Site site(4);
  const auto voters = dist_voters(site[1]);
  site.by.kill(other_dist_voter(site, site[1]));
  site.pass(timing::kToLearnerUs - kSecond);
  return dist_voters(site[1]) == voters ? Violation{}
                                        : Violation{"replacement", "a seat has moved"};
}

/// Guard 463: the link between the dist range's leader and another voter breaks. That voter is
/// still alive, and must not be replaced.
SKALD_MQTT_CASE(a_broken_link_kills_no_node, 463) {
  Site site(4);
  MqttNode& leader = site[site[1].leader_of_dist().value];
  const auto voters = dist_voters(leader);
  const auto other = static_cast<Machine>(other_dist_voter(site, leader).id().value);
  site.cut(static_cast<Machine>(leader.id().value), other, true);
  site.pass(2 * timing::kToLearnerUs);
  return dist_voters(leader) == voters ? Violation{} : Violation{"replacement", "a seat has moved"};
}

/// Guard 441: a node returns after all its former peers have been replaced. Its outdated replicas
/// must still be removed.
SKALD_MQTT_CASE(a_replica_whose_members_are_all_gone_is_removed, 441) {
  Site site(3, 3);
  site.by.kill(site[3]);
  site[3].is_retired = true;
  for (int i = 0; i < 3; ++i) site.by.add();
  site.by.await_balance(timing::kToNewCopyUs + 60 * kSecond);
  for (const std::size_t number : {1U, 2U}) {
    site.by.remove(site[number]);
    site[number].is_retired = true;
    site.by.await_balance();
    site.by.kill(site[number]);
  }
  site[3].is_retired = false;
  site.by.start(site[3]);
  const Violation found = site.in_balance();
  return found.none() ? found : Violation{"left over", found.what};
}

/// Guards 461, 462: a node starts from an old copy of its data directory, and its peers must refuse
/// it. This must work even if the node first restarts several times in isolation.
SKALD_MQTT_CASE(a_node_on_an_old_copy_of_its_directory_is_never_heard, 461, 462) {
  Site site(3);
  MqttNode& node = site[3];
  site.by.stop(node);
  const auto put_back = node.copy_disk();
  site.by.start(node);
  site.by.await_balance();
  site.pass(2 * kSecond);
  site.by.kill(node);
  put_back();
  site.cut_off(3, true);
  for (int i = 0; i < 3; ++i) {
    site.by.start(node);
    site.pass(2 * kSecond);
    site.by.kill(node);
  }
  site.cut_off(3, false);
  site.by.start(node);
  for (int i = 0; i < 2000; ++i) {
    site.pass(kMillisecond);
    if (node.disk_health().is_apart()) break;
    if (site.cluster.links.silent_us(3, 1) != ~Micros{0}) {
      return {"outdated", "the node is connected"};
    }
  }
  site.by.await("outdated", [&] { return node.is_retired ? "" : "the node goes on"; });
  site.by.await_balance();
  return site.by.violation();
}

/// Guard 485, and guard 423 of mqtt/broker/loop/guards.h: a node that is cut off must report that
/// it is not ready, and disconnect its clients.
SKALD_MQTT_CASE(a_node_that_is_cut_off_turns_unready_and_lets_its_clients_go, 423) {
  Site site(3);
  const MqttConnection& client = site.connect_to(3, site.stage.session("c", 0));
  site.cut_off(3, true);
  site.pass(timing::kUnreadyUs);
  if (!site[3].is_ready()) return {"readiness", "a node is unready during an election"};
  site.pass(timing::kServeLeaseUs + 500 * kMillisecond);
  if (site[3].is_ready()) return {"readiness", "a node without a lease is ready"};
  if (!client.is_open()) return {"liveness", "the client is sent away early"};
  site.pass(timing::kSendClientsAwayMs * kMillisecond - timing::kUnreadyUs);
  if (client.is_open()) return {"liveness", "a node without a majority keeps its clients"};
  site.cut_off(3, false);
  site.pass(5 * kSecond);
  return site.in_balance();
}

/// Guard 251 of mqtt/broker/loop/guards.h: the publisher's node is told to stop during a short
/// break of its link to the subscriber's node. It must first deliver the message that it has
/// already acknowledged.
SKALD_MQTT_CASE(a_stop_waits_for_acknowledged_messages_to_a_silent_node, 251) {
  Site site(5);
  MqttConnection& reader = site.connect_to(4, site.stage.session("r", 0));
  MqttConnection& writer = site.connect_to(5, site.stage.session("w", 0));
  site.subscribe(reader, "a", codec::QoS::at_least_once);
  site.cut(4, 5, true);
  // The break must outlast the rest of the stop, which takes about 1.5 s.
  site.scheduler.after(3500 * kMillisecond, [&site] { site.cut(4, 5, false); });
  writer.publish("a", codec::QoS::at_least_once);
  site.pass(kSecond);
  SKALD_ASSERT(site.count("puback") == 1);
  site.by.stop(site[5]);
  site.pass(5 * kSecond);
  return site.delivered(reader) == 1 ? Violation{} : Violation{"I1", "the message is lost"};
}

/// Guard 484: without a quorum, a stopping node cannot record that its clients have disconnected.
/// It must stop anyway.
SKALD_MQTT_CASE(a_node_without_a_majority_stops_all_the_same, 484) {
  Site site(3);
  site.connect_to(3, site.stage.session("c", broker::kHour));
  site.cut_off(3, true);
  site.by.stop(site[3]);
  return site.by.violation();
}

}  // namespace skald::sim
