// Scripted cases of tenants that share the memory and the connections of a node
// (mqtt/access/tenant/budget.h).
#include <string>

#include "tests/mqtt/broker/world.h"
#include "tests/sim/cases/cases.h"

namespace skald::sim {
namespace {

/// Nodes with one loop, and memory for about 500 messages.
struct Tenement : broker::World {
  static MqttNodeOptions small(std::uint32_t nodes, std::uint64_t connections) {
    MqttNodeOptions options{.loops = 1, .nodes = nodes, .voters = nodes};
    options.delivery_bytes = 1 << 20;
    options.connections_max = connections;
    options.config.mqtt.publisher_credit = 16 << 10;
    return options;
  }

  explicit Tenement(std::uint32_t nodes = 1, std::uint64_t connections = UINT64_MAX)
      : World(small(nodes, connections)) {
    const auth::DirectoryRef users =
        *auth::Directory::make({.users_meant = true, .certified_users = true});
    for (const auto& one : cluster.nodes) one->set_users(users);
    pass(100 * kMillisecond);
  }

  void list_tenants(const std::vector<std::string>& names) {
    config::Options options = node.broker_of(0).options();
    for (const std::string& name : names) options.tenants.emplace_back().name = name;
    node.broker_of(0).on_rules(
        *auth::Directory::make({.users_meant = true, .certified_users = true}), options);
  }
  MqttConnection& knock(const std::string& tenant, std::size_t at = 1, std::string client = "") {
    if (client.empty()) client = tenant + std::to_string(placed.size());
    MqttSession& session = stage.session(client, 0);
    session.certified_user = tenant + "/user";
    session.receive_maximum = 1;
    MqttConnection& connection = begin_to_connect(at, session);
    pass(100 * kMillisecond);
    return connection;
  }
  std::size_t admitted(const std::string& tenant, std::size_t of) {
    std::size_t open = 0;
    while (of-- > 0) open += knock(tenant).is_open() ? 1 : 0;
    return open;
  }
  MqttConnection& reader(const std::string& tenant, const std::string& topic, bool hangs,
                         std::size_t at = 1) {
    MqttConnection& connection = knock(tenant, at);
    subscribe(connection, topic + "/#", codec::QoS::at_least_once);
    connection.set_hanging(hangs);
    return connection;
  }
  static std::string padded(const std::string& topic) {
    return topic + "/" + std::string(2000, 'x');
  }
  void send(const std::string& tenant, const std::string& topic, std::size_t count) {
    publish_all(knock(tenant), padded(topic), count);
  }
  /// Gives the tenant `a` subscribers that stop acknowledging, each with messages of its own.
  void stall(std::size_t readers, std::size_t messages) {
    for (std::size_t i = 0; i < readers; ++i) {
      reader("a", std::to_string(i), true);
      send("a", std::to_string(i), messages);
    }
  }
  Violation gets(MqttConnection& to, std::size_t wanted, const char* checker = "P6") {
    to.set_hanging(false);
    pass(5 * kSecond);
    return is("messages", delivered(to), wanted, checker);
  }
  /// A subscriber pauses for longer than publishers wait, and must find its messages afterwards.
  Violation keeps_a_backlog(const std::string& tenant) {
    MqttConnection& modest = reader(tenant, "t", true);
    send(tenant, "t", 50);
    if (Violation found = gets(modest, 50); !found.none()) return found;
    return ends_empty();
  }
  Violation ends_empty() {
    for (const auto& one : placed) one->abort();
    pass(5 * kSecond);
    const broker::LoopReport report = node.broker_of(0).report();
    return is("holders of memory",
              report.delivery_memory.held.size() + report.transit_memory.held.size(), 0);
  }
  static Violation is(const std::string& what, std::size_t got, std::size_t wanted,
                      const char* checker = "P6") {
    if (got == wanted) return {};
    return {checker, std::to_string(got) + " " + what + ", not " + std::to_string(wanted)};
  }
};

}  // namespace

SKALD_MQTT_CASE(stalled_subscribers_leave_memory_to_another_tenant, 610) {
  Tenement world;
  world.stall(4, 500);
  return world.keeps_a_backlog("b");
}

SKALD_MQTT_CASE(a_stalled_subscriber_leaves_memory_to_its_tenant, 611) {
  Tenement world;
  world.stall(1, 600);
  return world.keeps_a_backlog("a");
}

SKALD_MQTT_CASE(a_healthy_subscriber_of_a_full_tenant_loses_nothing, 612) {
  Tenement world(3);
  world.stall(4, 500);
  // The subscriber hesitates for less time than publishers wait. Each has one message under way.
  MqttConnection& healthy = world.reader("a", "t", true);
  std::vector<MqttConnection*> writers;
  for (std::size_t i = 0; i < 30; ++i) writers.push_back(&world.knock("a", 1 + i % 3));
  for (MqttConnection* one : writers)
    one->publish(Tenement::padded("t"), codec::QoS::at_least_once);
  world.pass(500 * kMillisecond);
  healthy.set_hanging(false);
  world.send("a", "t", 200);
  return world.gets(healthy, 230, "P9");
}

SKALD_MQTT_CASE(a_payload_for_many_subscribers_counts_once, 613) {
  Tenement world;
  for (int i = 0; i < 30; ++i) world.reader("a", "t", true);
  return world.keeps_a_backlog("a");
}

SKALD_MQTT_CASE(a_crowd_of_small_backlogs_takes_no_room_from_another_tenant, 614) {
  Tenement world;
  world.stall(80, 8);
  return world.keeps_a_backlog("b");
}

SKALD_MQTT_CASE(unread_output_counts_for_its_tenant, 615) {
  Tenement world;
  MqttConnection& deaf = world.knock("a");
  world.subscribe(deaf, "#", codec::QoS::at_most_once);
  deaf.set_reading(false);
  world.send("a", "t", 100);
  if (world.node.broker_of(0).report().delivery_memory.held["a"] < 150'000)
    return {"P6", "unread output is not counted"};
  deaf.set_reading(true);
  if (Violation found = world.gets(deaf, 100); !found.none()) return found;
  return Tenement::is("holders", world.node.broker_of(0).report().delivery_memory.held.size(), 0);
}

SKALD_MQTT_CASE(a_tenant_leaves_connections_to_another, 616) {
  Tenement world(1, 20);
  world.list_tenants({"a", "b"});
  if (Violation found = Tenement::is("clients", world.admitted("a", 20), 16); !found.none())
    return found;
  if (!world.knock("a", 1, "a0").is_open()) return {"P9", "a takeover is refused"};
  return Tenement::is("neighbours", world.admitted("b", 3), 3);
}

SKALD_MQTT_CASE(the_only_tenant_takes_all_connections, 617) {
  Tenement world(1, 20);
  world.list_tenants({"a"});
  return Tenement::is("clients", world.admitted("a", 20), 20, "P9");
}

SKALD_MQTT_CASE(refused_sockets_leave_room_for_new_ones, 618) {
  Tenement world(1, 50);
  world.list_tenants({"a", "b"});
  world.admitted("a", 60);
  return Tenement::is("sockets", world.node.broker_of(0).report().connections, 48);
}

SKALD_MQTT_CASE(a_channel_to_a_silent_node_keeps_room_for_another_tenant) {
  Tenement world(3);
  world.reader("a", "t", false, 3);
  MqttConnection& modest = world.reader("b", "t", false, 3);
  MqttConnection& greedy = world.knock("a");
  MqttConnection& writer = world.knock("b");
  world.cluster.nodes[2]->pause(1500 * kMillisecond);
  for (int i = 0; i < 400; ++i)
    greedy.publish(Tenement::padded("t/" + std::to_string(i)), codec::QoS::at_most_once);
  world.pass(1400 * kMillisecond);
  const auto tenants = world.node.broker_of(0).report().tenants;
  if (std::ranges::none_of(tenants, [](const auto& one) {
        return one.second.traffic.dropped[mqtt::Drop::link_full] > 0;
      }))
    return {"limits", "the channel is not full"};
  world.publish_all(writer, Tenement::padded("t"), 20);
  if (Violation found = world.gets(modest, 20); !found.none()) return found;
  return world.ends_empty();
}

}  // namespace skald::sim
