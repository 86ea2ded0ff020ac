// Scripted cases of degraded operation, such as slow subscribers, slow disks, lost leases, floods
// of new connections, and machines that are being replaced.
#include <algorithm>
#include <string>

#include "balancers/cluster/cluster.h"
#include "kv/host/store_id.h"
#include "mqtt/broker/connections/admission.h"
#include "tests/sim/cases/cases.h"
#include "tests/sim/nodes/site.h"

namespace skald::sim {
namespace {

using broker::kHour;
using broker::kThree;
using codec::QoS;

MqttNodeOptions with_short_queues() {
  MqttNodeOptions options = kThree;
  options.config.mqtt.max_queued_messages = 1000;
  options.config.mqtt.max_queued_bytes = 100'000;
  options.config.mqtt.publisher_credit = 4096;
  return options;
}

/// Publishes retained messages on "a", one each half millisecond.
void count_up(broker::World& world, MqttConnection& writer, int count) {
  for (int i = 0; i < count; ++i) {
    if (writer.room() > 0) writer.publish("a", QoS::at_least_once, true);
    world.pass(500);
  }
}

/// Returns true if CONNACK, SUBACK and the PUBACK of a retained message each arrive within 30 ms.
bool is_served_at_once(Site& site, std::size_t node, const std::string& name) {
  MqttConnection& client = site.begin_to_connect(node, site.stage.session(name, 0));
  site.pass(30 * kMillisecond);
  if (!client.is_open()) return false;
  const std::uint32_t operation = client.subscribe(name, {});
  site.pass(30 * kMillisecond);
  if (!client.answer(operation)) return false;
  const std::size_t acked = site.stage.history.acked;
  client.publish(name, QoS::at_least_once, true);
  site.pass(30 * kMillisecond);
  return site.stage.history.acked > acked;
}

std::size_t ranges_led_by(MqttNode& node) {
  std::size_t led = 0;
  static_cast<void>(node.command([&](cluster::Cluster& cluster) -> Result<std::string> {
    for (const StoreKind store : kStoreKinds) {
      const balancers::View view = cluster.landscapes().view(store);
      for (const auto& [id, range] : view.ranges()) led += view.leader_of(id) == view.self ? 1 : 0;
    }
    return std::string();
  }));
  return led;
}

/// Queues messages for an offline persistent session. Returns the publisher's connection.
MqttConnection& fill(Site& site, std::size_t messages) {
  MqttConnection& away = site.connect_to(1, site.stage.session("away", kHour));
  site.subscribe(away, "a", QoS::at_least_once);
  away.disconnect();
  MqttConnection& writer = site.connect_to(1, site.stage.session("w", 0));
  site.publish_all(writer, "a", messages);
  return writer;
}

}  // namespace

/// Guard 252: a slow subscriber must apply back-pressure to a publisher on another node.
SKALD_MQTT_CASE(a_slow_reader_on_another_node_holds_its_publisher, 252) {
  constexpr std::size_t kMessages = 3000;
  for (const std::size_t node : {1U, 2U}) {
    for (const std::uint16_t loop : {std::uint16_t{0}, std::uint16_t{1}}) {
      broker::World world(with_short_queues());
      MqttConnection& reader = world.connect_to(node, world.stage.session("r", 0), loop);
      MqttConnection& writer = world.connect_to(1, world.stage.session("w", 0));
      MqttConnection& other = world.connect_to(1, world.stage.session("other", 0));
      MqttConnection& bystander = world.connect_to(node, world.stage.session("b", 0), loop);
      world.subscribe(reader, "a", QoS::at_least_once);
      world.subscribe(bystander, "b", QoS::at_least_once);
      reader.set_reading(false);
      std::size_t passed = 0;
      world.scheduler.after(kSecond, [&] { other.publish("b", QoS::at_most_once); });
      world.scheduler.after(1050 * kMillisecond, [&] { passed = world.delivered(bystander); });
      world.scheduler.after(1500 * kMillisecond, [&reader] { reader.set_reading(true); });
      world.publish_all(writer, "a", kMessages);
      world.pass(10 * kSecond);
      const std::size_t missed = kMessages - world.delivered(reader);
      if (missed != 0) return {"P8", std::to_string(missed) + " messages are lost"};
      if (passed != 1) return {"P8", "another publisher waits, too"};
    }
  }
  return {};
}

/// Guard 253: a publisher that is blocked by a slow subscriber must resume when the subscriber's
/// node dies.
SKALD_MQTT_CASE(a_held_publisher_goes_on_when_the_node_of_its_reader_dies, 253) {
  broker::World world(with_short_queues());
  MqttConnection& reader = world.connect_to(3, world.stage.session("r", 0));
  MqttConnection& writer = world.connect_to(1, world.stage.session("w", 0));
  world.subscribe(reader, "a", QoS::at_least_once);
  reader.set_reading(false);
  for (int i = 0; i < 1000; ++i) {
    while (writer.room() > 0) writer.publish("a", QoS::at_least_once);
    world.pass(kMillisecond);
  }
  SKALD_ASSERT(writer.room() == 0);
  world.cluster.nodes[2]->crash();
  world.pass(3 * kSecond);
  return writer.room() > 0 ? Violation{} : Violation{"liveness", "the publisher is still held"};
}

/// Guard 424: a node that has lost its lease must still answer PINGREQ.
SKALD_MQTT_CASE(a_node_without_a_lease_answers_pings, 424) {
  broker::World world(kThree);
  MqttConnection& client = world.connect_to(3, world.stage.session("c", 0));
  for (const std::size_t other : {0U, 1U}) world.cluster.nodes[other]->pause(6 * kSecond);
  world.pass(2 * kSecond);
  client.publish("a", QoS::at_least_once);
  const Micros before = client.last_received();
  client.ping();
  world.pass(100 * kMillisecond);
  if (client.last_received() == before) return {"P8", "a ping is not answered"};
  world.pass(15 * kSecond);
  if (!client.is_open()) return {"P8", "the client is closed"};
  return world.count("puback") == 1 ? Violation{} : Violation{"liveness", "no PUBACK"};
}

/// Guard 212: clients subscribe while a retained value keeps changing. They must never see a value
/// twice, or an older value after a newer one.
SKALD_MQTT_CASE(retained_values_never_go_backwards, 212) {
  broker::World world(kThree);
  MqttConnection& writer = world.connect_to(1, world.stage.session("w", 0));
  for (std::size_t i = 0; i < 12; ++i) {
    const std::string name = "r" + std::to_string(i);
    MqttConnection& reader = world.connect_to(1 + i % 3, world.stage.session(name, i % 2 * kHour));
    count_up(world, writer, 20);
    reader.subscribe("a", {.qos = i < 6 ? QoS::at_least_once : QoS::at_most_once});
    count_up(world, writer, 100);
    world.pass(500 * kMillisecond);
    const std::vector<std::uint64_t> got = world.messages(reader);
    if (got.empty() || got.back() != world.stage.history.last_message()) {
      return {"I4", name + " lacks the last value"};
    }
    if (std::ranges::adjacent_find(got, std::greater_equal()) != got.end()) {
      return {"I4", name + " sees a value twice, or behind a newer one"};
    }
    reader.disconnect(codec::ReasonCode::success, 0);
  }
  return {};
}

/// Guard 259: during a SUBSCRIBE, the subscriber's node briefly loses contact with the session's
/// inbox. The retained message must not arrive after a newer live message.
SKALD_MQTT_CASE(a_fed_message_is_not_queued_behind_a_newer_one, 259) {
  for (Micros delay = 0; delay < 24 * kMillisecond; delay += 500) {
    broker::World world(kThree);
    const auto leader = static_cast<Machine>(world.node.leader_of_retain().value);
    const std::string name = "r";
    const auto inbox = static_cast<Machine>(world.node.leader_of(name).value);
    const Machine home = leader == inbox ? leader % 3 + 1 : 6 - leader - inbox;
    MqttConnection& writer = world.connect_to(inbox, world.stage.session("w", 0));
    MqttConnection& reader = world.connect_to(home, world.stage.session(name, kHour));
    count_up(world, writer, 1);
    world.pass(50 * kMillisecond);
    reader.subscribe("a", {.qos = QoS::at_least_once});
    world.pass(delay);
    world.cut(home, inbox, true);
    count_up(world, writer, 1);
    world.pass(100 * kMillisecond);
    world.cut(home, inbox, false);
    world.pass(1500 * kMillisecond);
    if (!std::ranges::is_sorted(world.messages(reader))) return {"I4", "a value goes backwards"};
  }
  return {};
}

/// Guard 254: two retained values are published, and the live delivery of the older one is delayed.
/// It arrives after a new subscription has received its retained messages. The subscriber must
/// still end up with the newer value.
SKALD_MQTT_CASE(a_subscription_that_replaces_another_ends_with_the_newest_value, 254) {
  for (const Machine slow : {1U, 2U, 3U}) {
    broker::World world(kThree);
    const Machine home = slow % 3 + 1, third = home % 3 + 1;
    if (world.node.leader_of_retain().value != third) continue;
    MqttConnection& reader = world.connect_to(home, world.stage.session("r", 0));
    MqttConnection& first = world.connect_to(slow, world.stage.session("first", 0));
    MqttConnection& second = world.connect_to(third, world.stage.session("second", 0));
    world.subscribe(reader, "a", QoS::at_least_once);
    world.cut(slow, home, true);
    for (MqttConnection* writer : {&first, &second}) {
      writer->publish("a", QoS::at_least_once, true);
      world.pass(50 * kMillisecond);
    }
    world.subscribe(reader, "a", QoS::at_least_once);
    world.cut(slow, home, false);
    world.pass(15 * kSecond);
    if (world.messages(reader).back() != 2) return {"I4", "the older value comes last"};
  }
  return {};
}

/// Guard 255: a node's retain store has failed. A SUBSCRIBE must wait for it to recover, but an
/// ordinary publish must go through.
SKALD_MQTT_CASE(only_what_needs_retained_messages_waits_for_their_lease, 255) {
  broker::World world(kThree);
  MqttConnection& client = world.connect_to(3, world.stage.session("c", 0));
  MqttConnection& writer = world.connect_to(1, world.stage.session("w", 0));
  world.cluster.nodes[2]->break_data(StoreKind::retain, 4 * kSecond);
  writer.publish("a", QoS::at_least_once, true);
  world.pass(3 * kSecond);
  client.publish("b", QoS::at_least_once);
  const std::uint32_t operation = client.subscribe("a", {});
  world.pass(300 * kMillisecond);
  if (world.count("puback") != 2) return {"P8", "a publish waits"};
  if (client.answer(operation)) return {"I4", "SUBACK comes before the snapshot"};
  world.pass(4 * kSecond);
  return world.delivered(client) == 1 ? Violation{} : Violation{"I4", "no retained message"};
}

/// Guards 46, 47, 443: a slow disk on one node must not delay the clients of other nodes.
SKALD_MQTT_CASE(one_slow_disk_delays_no_client_of_another_node, 46, 47, 443) {
  for (const std::size_t slow : {1U, 2U, 3U}) {
    Site site(3, 0, true, 0, /*splits=*/false);  // the allowance below is for two inbox ranges
    site[slow].disk().slow_down(300 * kMillisecond);
    int late = 0;
    for (int i = 0; i < 40; ++i) {
      late += is_served_at_once(site, slow % 3 + 1, "c" + std::to_string(i)) ? 0 : 1;
      site.pass(400 * kMillisecond);
    }
    // One or two clients may be delayed by the leadership transfer, because the slow node has to
    // sync the new term.
    if (late > 2) return {"P8", std::to_string(late) + " of 40 clients wait"};
    if (ranges_led_by(site[slow]) != 0) return {"P8", "the slow node leads"};
  }
  return {};
}

/// Guard 444: during a rolling replacement, it must be safe to replace the next node as soon as the
/// previous replacement reports ready.
SKALD_MQTT_CASE(nodes_are_replaced_one_by_one_as_soon_as_they_are_ready, 444) {
  for (const std::uint32_t nodes : {3U, 5U}) {
    Site site(nodes);
    for (int round = 0; round < 6; ++round) {
      MqttNode& fresh = site.by.replace(*site.by.members().front(), false);
      site.by.await_ready(fresh);
      const auto asked = fresh.command([&](auto& cluster) { return cluster.may_stop(fresh.id()); });
      if (!asked) return {"readiness", asked.error().message};
    }
    if (!site.in_balance().none()) return site.by.violation();
  }
  return {};
}

/// Guard 445: a restarted node is still a voter in all its ranges, but lacks the log entries
/// written while it was down. It must not report ready until it has caught up.
SKALD_MQTT_CASE(a_node_is_ready_when_its_copies_have_caught_up, 445) {
  Site site(3);
  site.by.stop(site[3]);
  site.pass(timing::kHoldLogTicks * timing::kTickUs);
  fill(site, 2000);
  site[3].chunk_delay = 1000 * kSecond;
  site[3].disk().stall(3 * kSecond);
  site.by.start(site[3]);
  for (int i = 0; i < 150; ++i) {
    site.pass(100 * kMillisecond);
    if (site[3].is_ready()) return {"readiness", "a node that is behind is ready"};
    if (site[1].command([&](auto& cluster) { return cluster.may_stop(site[2].id()); })) {
      return {"readiness", "another node may stop after " + std::to_string(i) + " ticks"};
    }
  }
  site[3].chunk_delay = 0;
  return site.in_balance();
}

/// Guard 136: during a slow snapshot transfer, the leader must keep the log entries that follow the
/// snapshot. Otherwise the new replica would need one snapshot after another.
SKALD_MQTT_CASE(a_busy_range_is_copied_though_that_takes_long, 136) {
  Site site(3);
  MqttNode& fresh = site.by.replace(site[3], true);
  fresh.chunk_delay = 800 * kMillisecond;
  site.pass(3 * kSecond);
  MqttConnection& writer = fill(site, 200);
  for (int i = 0; i < 6000 && !fresh.is_ready(); ++i) {
    if (writer.room() > 0) writer.publish("a", QoS::at_least_once);
    site.pass(5 * kMillisecond);
  }
  return fresh.is_ready() ? Violation{} : Violation{"liveness", "the copy does not end"};
}

/// Guard 137: a new node dies while it receives a snapshot. The unfinished transfer must not delay
/// the node that replaces it.
SKALD_MQTT_CASE(a_node_that_dies_during_its_copy_does_not_hold_up_the_next, 137) {
  Site site(3);
  MqttNode& first = site.by.replace(site[3], false);
  first.chunk_delay = 1000 * kSecond;
  site.pass(10 * kSecond);
  MqttNode& second = site.by.replace(first, false);
  site.pass(25 * kSecond);
  return second.is_ready() ? Violation{} : Violation{"liveness", "the second one is not ready"};
}

/// Guard 446: a node that loses its disk returns with a new id. The cluster must forget the old id.
SKALD_MQTT_CASE(a_node_that_lost_its_disk_leaves_no_id_behind, 446) {
  Site site(3);
  site.by.await_ready(site.by.replace(site[2], true));
  site.pass(20 * kSecond);
  std::size_t nodes = 0;
  static_cast<void>(site[1].command([&](cluster::Cluster& cluster) -> Result<std::string> {
    nodes = cluster.nodes().size();
    return std::string();
  }));
  return nodes == 3 ? Violation{} : Violation{"left over", std::to_string(nodes) + " nodes"};
}

/// Guards 485, 486: a node must report that it is not ready if the inbox ranges or the dist range
/// have lost their quorum.
SKALD_MQTT_CASE(a_node_turns_unready_when_no_client_can_connect, 485, 486) {
  for (const StoreKind store : {StoreKind::inbox, StoreKind::dist}) {
    Site site(3);
    MqttConnection& client = site.connect_to(1, site.stage.session("c", 0));
    for (const std::size_t number : {2U, 3U}) site[number].break_data(store, 30 * kSecond);
    for (int i = 0; i < 20; ++i) {
      const std::string name = std::to_string(i);
      site.begin_to_connect(1, site.stage.session(name, 0));
    }
    client.subscribe("a", {});
    site.pass(6 * kSecond);
    if (site[1].is_ready()) return {"readiness", "the node is ready"};
  }
  return {};
}

/// Guard 256: wills become due while the node that leads their inbox ranges has no serve lease.
/// That node then begins a new liveness epoch. All wills must still be published.
SKALD_MQTT_CASE(wills_outlast_the_epoch_of_their_leader, 256) {
  for (const std::size_t number : {1U, 2U, 3U}) {
    broker::World site(kThree);
    MqttNode& node = *site.cluster.nodes[number - 1];
    node.on_begin_anew = [] {};
    const std::size_t other = number % 3 + 1;
    MqttConnection& watcher = site.connect_to(other, site.stage.session("watcher", kHour));
    site.subscribe(watcher, "will", QoS::at_least_once);
    std::vector<MqttConnection*> devices;
    for (int i = 0; i < 6; ++i) {
      const MqttWill will{.message = site.stage.history.new_message(), .topic = "will"};
      devices.push_back(
          &site.begin_to_connect(other, site.stage.session(std::to_string(i), 0), will));
    }
    node.break_data(StoreKind::dist, 6 * kSecond);
    watcher.subscribe("another", {});
    site.pass(1500 * kMillisecond);
    for (MqttConnection* device : devices) device->abort();
    site.pass(15 * kSecond);
    if (site.delivered(watcher) != devices.size()) return {"I8", "a will is missing"};
  }
  return {};
}

/// Guard 258: the command that adds a subscription's route is delayed until after the client has
/// unsubscribed. It must then be refused.
SKALD_MQTT_CASE(a_route_that_comes_after_its_removal_is_refused, 258) {
  for (const Machine home : {1U, 2U, 3U}) {
    broker::World world(kThree);
    const auto leader = static_cast<Machine>(world.node.leader_of_dist().value);
    if (home == leader) continue;
    std::string name = "c";
    while (world.node.leader_of(name).value != 6 - home - leader && name.size() < 99) name += "c";
    MqttSession& session = world.stage.session(name, kHour);
    MqttConnection& first = world.connect_to(home, session);
    MqttConnection& writer = world.connect_to(leader, world.stage.session("w", 0));
    world.cut(home, leader, true);
    first.subscribe("a", {.qos = QoS::at_least_once});
    world.pass(50 * kMillisecond);
    MqttConnection& second = world.begin_to_connect(leader, session);
    for (int i = 0; i < 300 && !second.is_open(); ++i) world.pass(10 * kMillisecond);
    second.unsubscribe("a");
    world.pass(50 * kMillisecond);
    world.cut(home, leader, false);
    for (int i = 0; i < 400; ++i) {
      if (writer.room() > 0) writer.publish("a", QoS::at_least_once);
      world.pass(10 * kMillisecond);
    }
    if (world.delivered(second) != 0) return {"I7", "a message comes after the UNSUBACK"};
  }
  return {};
}

/// Guard 260: a client sends CONNECT with a short session expiry to a node that is cut off, and
/// then connects elsewhere. The first node's request to attach the session arrives late, and must
/// not affect the newer session.
SKALD_MQTT_CASE(a_late_attach_spares_the_newer_session, 260) {
  for (const Machine home : {1U, 2U, 3U}) {
    broker::World world(kThree);
    MqttSession& session = world.stage.session("c", 1);
    world.cut_off(home, true);
    MqttConnection& first = world.begin_to_connect(home, session);
    world.pass(20 * kMillisecond);
    first.abort();
    session.expiry_s = kHour;
    MqttConnection& second = world.begin_to_connect(home % 3 + 1, session);
    for (int i = 0; i < 300 && !second.is_open(); ++i) world.pass(10 * kMillisecond);
    second.disconnect();
    world.pass(100 * kMillisecond);
    world.cut_off(home, false);
    world.pass(8 * kSecond);
    if (!world.connect_to(home % 3 + 1, session).session_present())
      return {"I7", "the session is lost"};
  }
  return {};
}

/// Guard 261: clients send DISCONNECT at varying moments before and after their SUBACK. The broker
/// must honour it in each case, and publish no will.
SKALD_MQTT_CASE(a_disconnect_behind_a_subscribe_counts, 261) {
  broker::World world(kThree);
  MqttConnection& watcher = world.connect_to(1, world.stage.session("watcher", 0));
  world.subscribe(watcher, "will", QoS::at_least_once);
  for (Micros stays = 0; stays < 30 * kMillisecond; stays += 20) {
    const std::string name = std::to_string(stays);
    const MqttWill will{.message = world.stage.history.new_message(), .topic = "will"};
    MqttConnection& client = world.begin_to_connect(2, world.stage.session(name, 0), will);
    while (!client.is_open()) world.pass(kMillisecond);
    client.subscribe(name, {});
    world.pass(stays);
    client.disconnect();
  }
  world.pass(kSecond);
  return world.delivered(watcher) == 0 ? Violation{} : Violation{"I8", "a will is false"};
}

/// Guard 850: a node sends a client away, and the client reconnects elsewhere. Its will must not be
/// published. In this case, back-pressure delays the client's last publishes, and therefore its
/// Detach command. The delay exceeds the time that a new connection waits for the old one to
/// detach.
SKALD_MQTT_CASE(a_client_that_is_sent_away_and_returns_has_no_will, 850) {
  MqttNodeOptions options = kThree;
  options.config.mqtt.max_queued_messages = 400;
  options.config.mqtt.slow_receiver_timeout_ms = 4300;
  broker::World world(options);
  MqttConnection& watcher = world.connect_to(2, world.stage.session("watcher", 0));
  world.subscribe(watcher, "will", codec::QoS::at_least_once);
  MqttConnection& reader = world.connect_to(2, world.stage.session("reader", kHour));
  world.subscribe(reader, "data", codec::QoS::at_least_once);
  reader.set_reading(false);
  MqttSession& device = world.stage.session("device", 0);
  const MqttWill will{
      .message = world.stage.history.new_message(), .topic = "will", .retain = true};
  MqttConnection& first = world.begin_to_connect(1, device, will);
  std::vector<MqttConnection*> others;  // publishers whose messages queue up ahead of the device's
  for (int i = 0; i < 80; ++i) {
    others.push_back(&world.begin_to_connect(1, world.stage.session(std::to_string(i), 0)));
  }
  world.pass(kSecond);
  for (std::size_t i = 0; i < 800; ++i) others[i % 80]->publish("data", QoS::at_least_once);
  world.pass(500 * kMillisecond);
  first.publish("data", QoS::at_least_once);
  world.pass(50 * kMillisecond);
  world.node.send_clients_away();
  for (int i = 0; i < 450 && first.is_open(); ++i) world.pass(10 * kMillisecond);
  if (first.is_open()) return {"liveness", "the client is not sent away after its Detach"};
  world.begin_to_connect(3, device);
  world.pass(40 * kSecond);
  return world.delivered(watcher) == 0 ? Violation{} : Violation{"I8", "a will is false"};
}

/// Guard 257: a thousand clients connect while the disks stall, and give up before CONNACK. The
/// node must skip most of these CONNECTs instead of creating their sessions.
SKALD_MQTT_CASE(a_storm_of_clients_that_give_up_leaves_no_work, 257) {
  broker::World world(kThree);
  for (const auto& node : world.cluster.nodes) node->disk().stall(500 * kMillisecond);
  std::vector<MqttConnection*> clients;
  for (int i = 0; i < 1000; ++i) {
    clients.push_back(&world.begin_to_connect(1, world.stage.session(std::to_string(i), kHour)));
  }
  world.pass(100 * kMillisecond);
  for (MqttConnection* client : clients) client->disconnect();
  world.pass(5 * kSecond);
  const std::size_t sessions = world.node.sessions();
  return sessions <= 2 * broker::Admission::kWindow
             ? Violation{}
             : Violation{"P8", std::to_string(sessions) + " attaches were committed"};
}

}  // namespace skald::sim
