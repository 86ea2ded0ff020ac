// Scripted cases in which a node loses its serve lease or its liveness epoch, but keeps running.
// Guard numbers refer to mqtt/broker/loop/guards.h.
#include <string>
#include <vector>

#include "tests/mqtt/broker/world.h"
#include "tests/sim/cases/cases.h"

namespace skald::sim {
namespace {

using broker::kHour;
using broker::kThree;
using codec::QoS;

/// Enough devices to have some in every inbox range.
constexpr std::size_t kDevices = 6;

std::vector<MqttConnection*> connect_devices(broker::World& world, std::size_t node) {
  std::vector<MqttConnection*> devices;
  for (std::size_t i = 0; i < kDevices; ++i) {
    const std::string name = "d" + std::to_string(i);
    const MqttWill will{.message = world.stage.history.new_message(), .topic = "will/" + name};
    devices.push_back(&world.begin_to_connect(node, world.stage.session(name, 0), will));
  }
  world.pass(500 * kMillisecond);
  return devices;
}

}  // namespace

/// Guard 245: the node that must publish a will is cut off from the dist range's leader, and so
/// misses a new subscription. It must hold the will until its routes are current.
SKALD_MQTT_CASE(a_will_waits_for_the_routes_of_its_node, 245) {
  for (const Machine third : {1U, 2U, 3U}) {
    broker::World world(kThree);
    const std::vector<MqttConnection*> devices = connect_devices(world, third);
    MqttConnection& watcher = world.connect_to(third, world.stage.session("watcher", kHour));
    world.cut(third % 3 + 1, (third + 1) % 3 + 1, true);
    const std::uint32_t operation = watcher.subscribe("will/#", {.qos = QoS::at_least_once});
    for (int i = 0; i < 500 && !watcher.answer(operation); ++i) world.pass(10 * kMillisecond);
    if (!watcher.answer(operation)) return {"liveness", "no SUBACK"};
    for (MqttConnection* device : devices) device->abort();
    world.pass(500 * kMillisecond);
    world.cut(third % 3 + 1, (third + 1) % 3 + 1, false);
    world.pass(8 * kSecond);
    const std::size_t count = world.delivered(watcher);
    if (count != kDevices) return {"I8", "wills that came: " + std::to_string(count)};
  }
  return {};
}

/// Guard 246: the retain range refuses a publish because the publisher's node has been declared
/// dead. Nothing is wrong with the message, so the node must close the connection without an ack.
/// The client then resends the message. A will that is refused in this way stays pending.
SKALD_MQTT_CASE(an_ended_epoch_answers_no_retained_publish, 246) {
  broker::World world(kThree);
  MqttConnection& writer = world.connect_to(3, world.stage.session("w", 0));
  world.cut_off(3, true);
  writer.publish("a", QoS::at_least_once, true);
  world.pass(5 * kSecond);
  world.cut_off(3, false);
  world.pass(3 * kSecond);
  if (world.count("puback") != 0) return {"I4", "refused as if a limit had been reached"};
  return writer.is_closed() ? Violation{} : Violation{"liveness", "the client goes on waiting"};
}

/// Guard 247: a client moves to another node while its old node is frozen. When the old node wakes
/// up, it must not deliver newer messages to the old connection.
SKALD_MQTT_CASE(a_node_that_stood_still_hears_of_takeovers_first, 247) {
  for (const std::size_t still : {1U, 2U, 3U}) {
    broker::World world(kThree);
    MqttSession& session = world.stage.session("r", 0);
    MqttConnection& before = world.connect_to(still, session);
    world.subscribe(before, "a", QoS::at_least_once);
    MqttConnection& writer = world.connect_to(still % 3 + 1, world.stage.session("w", 0));
    world.cluster.nodes[still - 1]->pause(2800 * kMillisecond);
    const MqttConnection& after = world.begin_to_connect(still % 3 + 1, session);
    for (int i = 0; i < 270 && !after.is_open(); ++i) world.pass(10 * kMillisecond);
    if (!after.is_open()) return {"liveness", "the client is not let in"};
    writer.publish("a", QoS::at_least_once);
    world.pass(5 * kSecond);
    if (world.delivered(before) != 0) return {"I6", "the earlier connection got a later message"};
  }
  return {};
}

/// Guard 248: a node is cut off while it reads a session's queue, and its liveness epoch ends. When
/// it retries the read, it must not get the message that was queued in the meantime.
SKALD_MQTT_CASE(an_epoch_that_has_ended_reads_no_queue, 248) {
  for (const Machine away : {1U, 2U, 3U}) {
    for (Micros moment = 0; moment < 30 * kMillisecond; moment += kMillisecond) {
      broker::World world(kThree);
      MqttSession& session = world.stage.session("r", kHour);
      MqttConnection& before = world.connect_to(away, session);
      world.subscribe(before, "a", QoS::at_least_once);
      before.disconnect();
      MqttConnection& writer = world.connect_to(away % 3 + 1, world.stage.session("w", 0));
      const MqttConnection& reader = world.begin_to_connect(away, session);
      world.pass(moment);
      world.cut_off(away, true);
      world.pass(5 * kSecond);
      writer.publish("a", QoS::at_least_once);
      world.pass(kSecond);
      world.cut_off(away, false);
      world.pass(3 * kSecond);
      if (world.delivered(reader) != 0)
        return {"I2", "an ended liveness epoch has sent a later message"};
    }
  }
  return {};
}

/// The only member of a shared group disconnects with unacknowledged messages while its node is cut
/// off. A new member has meanwhile joined on another node, and must get these messages.
SKALD_MQTT_CASE(a_message_waits_for_members_that_its_node_has_not_heard_of) {
  for (const Machine away : {1U, 2U, 3U}) {
    broker::World world(kThree);
    MqttConnection& first = world.connect_to(away, world.stage.session("first", 0));
    world.subscribe(first, "$share/g/a", QoS::at_least_once);
    first.set_reading(false);
    MqttConnection& writer = world.connect_to(away % 3 + 1, world.stage.session("w", 0));
    MqttConnection& second = world.connect_to(away % 3 + 1, world.stage.session("second", 0));
    for (int i = 0; i < 5; ++i) writer.publish("a", QoS::at_least_once);
    world.pass(kSecond);
    world.cut_off(away, true);
    const std::uint32_t operation = second.subscribe("$share/g/a", {.qos = QoS::at_least_once});
    for (int i = 0; i < 250 && !second.answer(operation); ++i) world.pass(10 * kMillisecond);
    world.cluster.nodes[away - 1]->send_clients_away();
    world.cut_off(away, false);
    world.pass(8 * kSecond);
    const std::size_t count = world.delivered(second);
    if (count != 5) return {"I9", std::to_string(count) + " of 5 came"};
  }
  return {};
}

/// Guard 421: the publisher's node is cut off, and so misses a new subscription on another node. It
/// must not acknowledge a later publish without delivering it to that subscriber.
SKALD_MQTT_CASE(a_publish_waits_for_the_lease_of_its_node, 421) {
  std::size_t acked = 0;
  for (const Machine away : {1U, 2U, 3U}) {
    broker::World world(kThree);
    MqttConnection& writer = world.connect_to(away, world.stage.session("w", 0));
    MqttConnection& reader = world.connect_to(away % 3 + 1, world.stage.session("r", 0));
    world.cut_off(away, true);
    const std::uint32_t operation = reader.subscribe("a", {.qos = QoS::at_least_once});
    for (int i = 0; i < 500 && !reader.answer(operation); ++i) world.pass(10 * kMillisecond);
    if (!reader.answer(operation)) return {"liveness", "no SUBACK"};
    writer.publish("a", QoS::at_least_once);
    world.pass(50 * kMillisecond);
    world.cut_off(away, false);
    world.pass(3 * kSecond);
    if (world.count("puback") > world.delivered(reader)) return {"I1", "acked, and not delivered"};
    acked += world.count("puback");
  }
  return acked > 0 ? Violation{} : Violation{"liveness", "the writer is not read again"};
}

/// Guard 422: a node that is cut off must close new connections within 2 s of the cut
/// (docs/reference/waits.md). Existing connections may stay open for longer.
SKALD_MQTT_CASE(a_node_without_a_lease_closes_new_clients, 422) {
  broker::World world(kThree);
  MqttConnection& old = world.connect_to(3, world.stage.session("old", 0));
  world.cut_off(3, true);
  world.pass(1200 * kMillisecond);
  old.publish("a", QoS::at_most_once);
  const MqttConnection& fresh = world.begin_to_connect(3, world.stage.session("new", 0));
  world.pass(800 * kMillisecond);
  if (!fresh.is_closed()) return {"liveness", "the new client goes on waiting"};
  return old.is_open() ? Violation{} : Violation{"liveness", "a connected client is closed early"};
}

}  // namespace skald::sim
