// Scripted cases of bulk deletion (docs/guides/cleaning-up.md).
#include <memory>
#include <string>

#include "mqtt/access/auth/stored_user.h"
#include "mqtt/access/records/notes.h"
#include "mqtt/broker/queues/queue_calls.h"
#include "mqtt/node/stores/dist_service.h"
#include "mqtt/node/stores/inbox_replica.h"
#include "mqtt/node/stores/retain_service.h"
#include "mqtt/state/queue/names.h"
#include "tests/mqtt/broker/world.h"
#include "tests/sim/cases/cases.h"

namespace skald::sim {
namespace {

/// Three nodes. Its clients all belong to the default tenant.
struct Attic : broker::World {
  Attic() : World(broker::kThree) {}

  MqttConnection& join(const std::string& client, const std::string& filter = "a",
                       std::size_t at = 1) {
    MqttConnection& connection = connect_to(at, stage.session(client, broker::kHour));
    subscribe(connection, filter, codec::QoS::at_least_once);
    return connection;
  }
  void retain(std::size_t at = 1) {
    MqttConnection& writer = connect_to(at, stage.session("writer", 0));
    writer.publish("a", codec::QoS::at_least_once, true);
    pass(500 * kMillisecond);
    writer.disconnect();
    pass(500 * kMillisecond);
  }
  void declare(const std::string& name) {
    node.call_queues([name](broker::QueueCalls& calls) {
      calls.manage("default", queue::id_of(name, "a"), queue::Declare{}, [](const auto&) {});
    });
    pass(500 * kMillisecond);
  }
  void begin(const stores::CleanupOrder& order) {
    node.call_store(StoreKind::dist, [this, order](stores::Service& dist) {
      dist.cleanups()->run(order, [this, order](Result<stores::CleanupCounts> counts) {
        if (counts && counts->more) begin(order);
      });
    });
  }
  void set_tenant(MqttNode& by, std::string_view state) {
    SKALD_ASSERT(by.change_records({{tenant_key, std::string(state)}}).ok());
  }
  bool await_purge(const MqttNode& at) {
    for (int steps = 0; steps < 3000 && at.records().find(tenant_key) != auth::kTenantPurged;
         ++steps)
      pass(10 * kMillisecond);
    return at.records().find(tenant_key) == auth::kTenantPurged;
  }
  /// Compares the node's sessions, queues, their messages, retained messages and routed filters.
  static Violation holds(const MqttNode& at, const std::string& wanted, const char* checker) {
    std::uint64_t queues = 0, messages = 0;
    for (range::Range* range : at.ranges(StoreKind::inbox)) {
      for (const auto& [tenant, usage] : stores::inbox_of(*range).queues().usages()) {
        queues += usage.queues;
        messages += usage.messages;
      }
    }
    const auto retained = stores::retained_of(*at.ranges(StoreKind::retain)[0]).usage("default");
    const auto routes = stores::routes_of(*at.ranges(StoreKind::dist)[0]).snapshot();
    std::string held = std::to_string(at.sessions());
    for (const std::uint64_t count :
         {queues, messages, retained.messages, std::uint64_t{routes.tries().size()}})
      held.append(" ").append(std::to_string(count));
    return held == wanted ? Violation{} : Violation{checker, "holds " + held + ", not " + wanted};
  }

  const std::string tenant_key = records::key_of(records::Kind::tenant, "default");
};

/// `fault` strikes the leader of the dist range at various moments of the purge.
Violation purge_despite(void (*fault)(Attic&, MqttNode&)) {
  for (const Micros delay :
       {Micros{0}, 300 * kMillisecond, 600 * kMillisecond, 1100 * kMillisecond}) {
    Attic world;
    world.declare("jobs");
    world.join("away").disconnect();
    world.join("member", "$share/g/a").disconnect();
    world.retain();
    for (const std::size_t at : {1U, 2U, 3U}) world.join("here" + std::to_string(at), "a", at);
    if (Violation found = Attic::holds(world.node, "5 2 2 1 2", "I1"); !found.none()) return found;
    MqttNode& leader = world.cluster.node(world.node.leader_of_dist());
    const MqttNode& other = *world.cluster.nodes[leader.id().value % 3];
    world.set_tenant(leader, auth::kTenantDeleted);
    world.pass(delay);
    fault(world, leader);
    if (!world.await_purge(other)) return {"P9", "the tenant is not purged"};
    world.pass(500 * kMillisecond);  // followers hear of a commit with the next heartbeat
    if (Violation found = Attic::holds(other, "0 0 0 0 0", "P9"); !found.none()) return found;
  }
  return {};
}

}  // namespace

SKALD_MQTT_CASE(a_client_that_returns_during_a_bulk_end_keeps_its_session, 660) {
  Attic world;
  world.join("gone").disconnect();
  world.join("back").disconnect();
  world.pass(20 * kSecond);
  world.node.cleanup_delay = 2 * kSecond;
  world.begin({{.tenant = "default", .offline_s = 15}});
  world.join("back").disconnect();
  world.pass(6 * kSecond);
  return Attic::holds(world.node, "1 0 0 0 1", "I1");
}

SKALD_MQTT_CASE(a_bulk_end_closes_connections_on_other_nodes, 661) {
  Attic world;
  const MqttConnection& ended = world.join("app_1", "b", 2);
  const MqttConnection& spared = world.join("other", "a", 2);
  world.begin({{.tenant = "default", .prefix = "app_"}});
  world.pass(2 * kSecond);
  if (ended.is_open() || !spared.is_open()) return {"P9", "the wrong connections are open"};
  return Attic::holds(world.node, "1 0 0 0 1", "P9");
}

/// Guard 667: the subscriber's node reaches its session's range, but not the dist range. With a
/// group, a loop removes the routes instead of the route keeper.
SKALD_MQTT_CASE(a_session_that_is_ended_while_it_subscribes_leaves_no_route, 667) {
  for (const char* earlier : {"b", "$share/g/b"}) {
    for (const Machine step : {0U, 1U}) {
      Attic world;
      const auto leader = static_cast<Machine>(world.node.leader_of_dist().value);
      const Machine home = (leader + step) % 3 + 1, third = 6 - home - leader;
      std::string name = "c";
      while (world.node.leader_of(name).value != third && name.size() < 99) name += "c";
      MqttConnection& client = world.join(name, earlier, home);
      world.cut(home, leader, true);
      client.subscribe("a", {.qos = codec::QoS::at_least_once});
      world.pass(50 * kMillisecond);
      world.cluster.node(NodeId{third}).call_store(StoreKind::dist, [](stores::Service& dist) {
        dist.cleanups()->run({{.tenant = "default"}}, [](const auto&) {});
      });
      world.pass(500 * kMillisecond);
      world.cut(home, leader, false);
      world.pass(10 * kSecond);
      if (Violation found = Attic::holds(world.node, "0 0 0 0 0", "P9"); !found.none())
        return found;
    }
  }
  return {};
}

SKALD_MQTT_CASE(a_deleted_tenant_is_purged_although_its_purger_dies, 662) {
  return purge_despite([](Attic&, MqttNode& leader) { leader.crash(); });
}

SKALD_MQTT_CASE(a_deleted_tenant_is_purged_across_splits_and_restarts, 663) {
  return purge_despite([](Attic& world, MqttNode&) {
    for (const auto& one : world.cluster.nodes)
      one->split_inbox(std::uint64_t{0x40} << 56, RangeId{77});
    world.pass(100 * kMillisecond);
    for (const auto& one : world.cluster.nodes) one->crash();
    for (const auto& one : world.cluster.nodes) one->start();
    world.pass(5 * kSecond);
  });
}

SKALD_MQTT_CASE(an_erasure_goes_on_across_a_split_and_a_crash) {
  for (Micros delay = 0; delay < 3 * kSecond; delay = 3 * delay + 10 * kMillisecond) {
    Attic world;
    world.declare("jobs");
    world.join("gone").disconnect();
    world.join("stays").disconnect();
    world.retain();
    if (Violation found = Attic::holds(world.node, "2 1 1 1 2", "I1"); !found.none()) return found;
    world.begin({.selection = {.tenant = "default"}, .erasure = {{.clients = {"gone", "writer"}}}});
    world.pass(delay);
    for (const auto& one : world.cluster.nodes)
      one->split_inbox(std::uint64_t{0x40} << 56, RangeId{77});
    world.cluster.nodes[2]->crash();
    world.pass(20 * kSecond);
    world.cluster.nodes[2]->start();
    world.pass(30 * kSecond);
    const auto& notes = world.node.records();
    for (const auto& one : world.cluster.nodes) {
      if (Violation found = Attic::holds(*one, "1 1 0 0 2", "P9"); !found.none()) return found;
      if (records::noted(notes, records::rewritten_key(one->id())) == 0)
        return {"P9", "a node has not rewritten its files"};
    }
  }
  return {};
}

/// Guard 664: a step of a deposed leader arrives after the tenant was added again.
SKALD_MQTT_CASE(a_late_purge_spares_the_next_tenant, 664) {
  Attic world;
  MqttNode& leader = world.cluster.node(world.node.leader_of_dist());
  MqttNode& other = *world.cluster.nodes[leader.id().value % 3];
  leader.cleanup_delay = 30 * kSecond;
  world.set_tenant(leader, auth::kTenantDeleted);
  world.pass(kSecond);
  world.cut_off(static_cast<Machine>(leader.id().value), true);
  if (!world.await_purge(other)) return {"P9", "the tenant is not purged"};
  world.cut_off(static_cast<Machine>(leader.id().value), false);
  world.set_tenant(other, auth::kTenantEnabled);
  world.pass(3 * kSecond);
  for (int i = 0; i < 8; ++i)
    world.join("new" + std::to_string(i), "a", other.id().value).disconnect();
  world.pass(30 * kSecond);
  return Attic::holds(other, "8 0 0 0 1", "I1");
}

SKALD_MQTT_CASE(a_lowered_expiry_limit_reaches_offline_sessions, 665) {
  Attic world;
  world.join("early").disconnect();
  world.pass(10 * kSecond);
  world.join("late").disconnect();
  MqttConnection& last = world.join("last");
  const auto limits =
      std::make_shared<const tenant::ExpiryLimits>(tenant::ExpiryLimits{{"default", 10}});
  for (const auto& one : world.cluster.nodes) one->expiry_limits = limits;
  world.pass(2 * kSecond);
  if (Violation found = Attic::holds(world.node, "2 0 0 0 1", "P9"); !found.none()) return found;
  last.disconnect();
  world.pass(62 * kSecond);
  return Attic::holds(world.node, "0 0 0 0 0", "P9");
}

SKALD_MQTT_CASE(the_queue_of_a_removed_sink_takes_nothing, 666) {
  Attic world;
  world.declare("sink:removed");
  world.declare("jobs");
  world.retain();
  return Attic::holds(world.node, "0 2 1 1 3", "P9");
}

}  // namespace skald::sim
