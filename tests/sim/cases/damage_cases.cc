// Scripted cases of damaged disks (docs/internals/damage.md). Guard numbers refer to
// kv/host/guards.h, balancers/guards.h and mqtt/node/guards.h.
#include <algorithm>
#include <string>

#include "balancers/cluster/cluster.h"
#include "mqtt/node/stores/service.h"
#include "mqtt/operations/problems/watch.h"
#include "tests/sim/cases/cases.h"
#include "tests/sim/nodes/site.h"

namespace skald::sim {
namespace {

/// A cluster with an offline session.
struct Rotting : Site {
  static constexpr std::size_t kMessages = 50;

  Rotting() : Site(3) {
    MqttConnection& reader = connect_to(1, session);
    subscribe(reader, "#", codec::QoS::at_least_once);
    reader.disconnect();
  }

  void store_by(const MqttNode& on) {
    publish_all(connect_to(on.id().value, stage.session("w", 0)), "a", kMessages);
  }
  /// No permit comes while the scrub of `on` goes on.
  static void slow_scrub(MqttNode& on) { on.scrub_time = 3600 * kSecond; }
  /// Makes `on` know of damage, without a permit.
  void damage_for_long(MqttNode& on, Rot how = Rot::kUnreadBit) {
    for (MqttNode* other : by.members()) {
      if (other != &on) slow_scrub(*other);
    }
    on.rot(how);
    on.scrub();
    pass(3 * kSecond);
  }
  Violation delivers_by(const MqttNode& on) {
    if (!by.violation().none()) return by.violation();
    const MqttConnection& reader = begin_to_connect(on.id().value, session);
    pass(5 * kSecond);
    return delivered(reader) >= kMessages ? Violation{}
                                          : Violation{"P13", "acknowledged messages do not come"};
  }
  Violation heals() {
    by.await_healing();
    by.await_balance();
    return delivers_by(*by.members().back());
  }

  MqttSession& session = stage.session("r", broker::kHour);
  MqttNode& leader = cluster.node(node.leader_of("r"));
  MqttNode& second = (*this)[leader.id().value % 3 + 1];
  MqttNode& third = (*this)[second.id().value % 3 + 1];
};

bool leads_any_range(const MqttNode& node) {
  return std::ranges::any_of(kStoreKinds, [&node](StoreKind kind) {
    return std::ranges::any_of(node.ranges(kind), &range::Range::leads);
  });
}

void stop_balancing_leaders(MqttNode& asked) {
  for (const StoreKind store : kStoreKinds) {
    const std::string name = std::string(store_name(store)) + ".range_leader";
    SKALD_ASSERT(asked
                     .command([&](cluster::Cluster& to) {
                       return to.controls().switch_balancer(name, false);
                     })
                     .ok());
  }
}

}  // namespace

/// Guard 411: no balancer helps.
SKALD_MQTT_CASE(a_damaged_node_gives_up_its_leaderships, 411) {
  broker::World world(broker::kThree);
  MqttNode& leader = world.cluster.node(world.node.leader_of("r"));
  for (const auto& node : world.cluster.nodes) {
    if (node.get() != &leader) Rotting::slow_scrub(*node);
  }
  leader.rot(Rot::kUnreadBit);
  leader.scrub();
  world.pass(3 * kSecond);
  return leads_any_range(leader) ? Violation{"P13", "a damaged node leads"} : Violation{};
}

/// Guard 414: only a read meets the damage.
SKALD_MQTT_CASE(a_leader_that_cannot_read_lets_another_deliver, 414) {
  Rotting site;
  stop_balancing_leaders(site.second);
  site.store_by(site.second);
  site.slow_scrub(site.second);
  site.slow_scrub(site.third);
  site.leader.rot(Rot::kRecords);
  return site.delivers_by(site.second);
}

SKALD_MQTT_CASE(a_damaged_node_wins_no_election_against_a_sound_one, 412) {
  Rotting site;
  site.damage_for_long(site.second);
  for (MqttNode* dying : {&site.leader, &site.third}) {
    site.by.kill(*dying);
    for (int ms = 0; ms < 5000; ++ms) {
      site.pass(kMillisecond);
      if (leads_any_range(site.second)) return {"P13", "a damaged node leads"};
    }
    site.by.start(*dying);
    site.pass(10 * kSecond);
  }
  return {};
}

/// Guard 413: the data fails while another node is down, and then again at a start.
SKALD_MQTT_CASE(a_node_without_its_data_keeps_the_quorum, 413) {
  Rotting site;
  site.by.kill(site.third);
  site.pass(5 * kSecond);
  for (const StoreKind kind : kStoreKinds) site.second.rot(Rot::kStore, kind);
  site.begin_to_connect(site.leader.id().value, site.stage.session("any", broker::kHour));
  site.pass(10 * kSecond);
  if (!site.leader.is_ready()) return {"P13", "a sound log counts for no quorum"};
  site.by.crash(site.second);
  site.pass(10 * kSecond);
  site.store_by(site.leader);
  site.by.start(site.third);
  return site.heals();
}

SKALD_MQTT_CASE(no_node_may_stop_beside_a_damaged_one, 459) {
  Rotting site;
  site.damage_for_long(site.second);
  if (site.leader.command([&](cluster::Cluster& to) { return to.may_stop(site.third.id()); }))
    return {"P13", "may-stop counts on a damaged node"};
  return {};
}

/// Guard 487: the only node that still has the messages starts last.
SKALD_MQTT_CASE(a_log_without_its_end_elects_nobody, 487) {
  Rotting site;
  site.by.kill(site.third);
  site.by.kill(site.second);
  const auto lose_end = site.second.copy_disk(true);
  site.by.start(site.second);
  site.pass(10 * kSecond);
  site.store_by(site.leader);
  site.by.kill(site.leader);
  site.by.kill(site.second);
  lose_end();
  site.second.rot(Rot::kLog);
  site.by.start(site.second);
  site.by.start(site.third);
  site.pass(20 * kSecond);
  if (leads_any_range(site.third) || leads_any_range(site.second))
    return {"P13", "a leader lacks committed entries"};
  site.by.start(site.leader);
  return site.heals();
}

SKALD_MQTT_CASE(a_damaged_node_stays_while_the_quorum_needs_it, 751) {
  Rotting site;
  site.store_by(site.leader);
  site.by.kill(site.third);
  site.second.rot(Rot::kUnreadBit);
  site.second.scrub();
  site.pass(30 * kSecond);
  if (site.second.is_retired) return {"P13", "a rebuild has cost the quorum"};
  site.by.start(site.third);
  return site.heals();
}

/// Guard 752: the other nodes do not know of their damage yet.
SKALD_MQTT_CASE(nothing_is_deleted_if_all_copies_are_damaged, 752) {
  Rotting site;
  site.store_by(site.leader);
  for (MqttNode* node : site.by.members()) node->rot(Rot::kUnreadBit);
  site.leader.scrub_time = site.third.scrub_time = 20 * kSecond;
  site.second.scrub();
  site.pass(60 * kSecond);
  return site.delivers_by(site.leader);
}

/// Guard 753: five voters could spare both, but the first is slow to come back.
SKALD_MQTT_CASE(two_damaged_nodes_rebuild_one_after_the_other, 753) {
  Site site(5, 5);
  std::vector<MqttNode*> blanks;
  for (MqttNode* node : {&site[1], &site[2]}) {
    node->rot(Rot::kUnreadBit);
    node->on_rebuild = [&, rebuild = node->on_rebuild](MqttNode& blank) {
      rebuild(blank);
      if (blanks.empty()) site.by.kill(blank);
      blanks.push_back(&blank);
    };
  }
  site[3].scrub();
  site.pass(25 * kSecond);
  if (blanks.size() != 1) return {"P13", std::to_string(blanks.size()) + " nodes rebuild at once"};
  site.by.start(*blanks.front());
  site.by.await_healing();
  return site.in_balance();
}

SKALD_MQTT_CASE(a_node_that_rots_again_waits_for_an_operator, 754) {
  Rotting site;
  site.second.rot(Rot::kLog);
  site.by.await_healing();
  MqttNode& rebuilt = *site.by.members().back();
  rebuilt.rot(Rot::kUnreadBit);
  rebuilt.scrub();
  site.pass(60 * kSecond);
  return rebuilt.is_retired ? Violation{"P13", "a dying disk is filled again and again"}
                            : site.by.violation();
}

/// One replica gets a record that the log never had.
SKALD_MQTT_CASE(a_scrub_names_the_copy_that_differs_and_rebuilds_nothing) {
  MqttNodeOptions options = broker::kThree;
  options.has_admin = true;
  broker::World world(options);
  const auto differences = [&world] {
    world.node.scrub();
    world.pass(10 * kSecond);
    return std::ranges::count(world.node.problems(), problem::Kind::replicas_differ,
                              [](const problem::Problem& one) { return one.key.kind; });
  };
  if (differences() != 0) return {"P13", "equal copies differ"};
  MqttNode& odd = *world.cluster.nodes.back();
  odd.call_store(StoreKind::retain, [](stores::Service& service) {
    store::DataStore& data = service.store().data();
    store::DataBatch batch;
    batch.put(data.replicas().front().extents.front().space, "odd", "record");
    SKALD_ASSERT(data.write(batch).ok());
  });
  if (differences() != 1) return {"P13", "a difference goes unnoticed"};
  return odd.disk_health().is_damaged() ? Violation{"P13", "a difference is taken for damage"}
                                        : Violation{};
}

SKALD_MQTT_CASE(clients_leave_a_node_whose_disk_hangs, 755) {
  Rotting site;
  MqttConnection& client = site.connect_to(site.second.id().value, site.stage.session("w", 0));
  site.second.disk().stall(60 * kSecond);
  client.publish("a", codec::QoS::at_least_once);
  site.pass(7 * kSecond);
  if (client.is_open() || site.second.is_ready())
    return {"P13", "clients wait for a disk that hangs"};
  site.pass(60 * kSecond);
  return site.in_balance();
}

}  // namespace skald::sim
