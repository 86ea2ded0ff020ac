// Scripted cases that test the delivery channels between nodes. Guard numbers refer to
// mqtt/broker/wire/guards.h.
#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "tests/mqtt/broker/world.h"
#include "tests/sim/cases/cases.h"

namespace skald::sim {
namespace {

using broker::kHour;
using broker::kThree;
using codec::QoS;
using Cluster = broker::World;

}  // namespace

/// Guards 301, 302, 303, 305: the link from the publisher's node to the subscriber's node keeps
/// breaking during a stream of messages. Some messages are lost in flight. Some are sent over a new
/// connection before the sender has learned of the reconnect.
static Violation break_again_and_again(Micros message_delay) {
  Cluster world({.nodes = 3, .voters = 3, .message_delay = message_delay});
  MqttConnection& reader = world.connect_to(2, world.stage.session("r", 0));
  world.subscribe(reader, "a", QoS::exactly_once);
  MqttConnection& writer = world.connect_to(1, world.stage.session("w", 0));
  std::size_t published = 0;
  Network& network = world.cluster.links.network();
  const auto is_connected = [&world] { return world.cluster.links.silent_us(1, 2) != ~Micros{0}; };
  for (Micros i = 0; i < 20; ++i) {
    do {
      writer.publish("a", QoS::at_least_once);
      ++published;
      for (int step = 0; step < 10 && !is_connected(); ++step) world.pass(10);
    } while (!is_connected());
    world.pass(i * 10);
    network.cut(1, 2);  // one direction only, so acks still arrive
    world.pass(5 * kMillisecond);
    network.heal(1, 2);
    network.reset(1, 2);
    // In every other iteration, go on before the node has noticed the reset.
    world.pass(i % 2 * kMillisecond);
  }
  world.pass(10 * kSecond);
  const std::vector<std::uint64_t> got = world.messages(reader);
  if (world.count("puback") != published) return {"liveness", "not all are acknowledged"};
  if (got.size() < published) return {"I1", std::to_string(got.size()) + " have arrived"};
  if (got.size() > published) return {"I2", std::to_string(got.size()) + " have arrived"};
  return std::ranges::is_sorted(got) ? Violation{} : Violation{"I3", "out of order"};
}

SKALD_MQTT_CASE(what_a_broken_connection_lost_comes_once, 301, 302, 303, 305) {
  for (const Micros message_delay : {100, 200, 400, 800}) {
    if (Violation found = break_again_and_again(message_delay); !found.none()) return found;
  }
  return {};
}

/// Guard 304: messages from a node must still arrive after it has restarted in a new liveness
/// epoch.
SKALD_MQTT_CASE(publications_of_a_new_epoch_arrive, 304) {
  Cluster world(kThree);
  MqttConnection& reader = world.connect_to(2, world.stage.session("r", 0));
  world.subscribe(reader, "a", QoS::at_least_once);
  MqttSession& session = world.stage.session("w", 0);
  for (int i = 0; i < 5; ++i) world.connect_to(1, session).publish("a", QoS::at_least_once);
  world.pass(kSecond);
  world.cluster.nodes[0]->crash();
  world.cluster.nodes[0]->start();
  world.pass(10 * kSecond);
  world.connect_to(1, session).publish("a", QoS::at_least_once);
  world.pass(kSecond);
  const std::size_t count = world.delivered(reader);
  return count == 6 ? Violation{} : Violation{"I1", std::to_string(count) + " of 6 have arrived"};
}

/// Guard 306: if the subscriber's node is frozen, the publisher must still get its PUBACK within a
/// second.
SKALD_MQTT_CASE(a_node_that_says_nothing_delays_an_ack_only_briefly, 306) {
  Cluster world(kThree);
  MqttConnection& reader = world.connect_to(2, world.stage.session("r", 0));
  world.subscribe(reader, "a", QoS::at_least_once);
  MqttConnection& writer = world.connect_to(1, world.stage.session("w", 0));
  world.cluster.nodes[1]->pause(4 * kSecond);
  writer.publish("a", QoS::at_least_once);
  world.pass(kSecond);
  return world.count("puback") == 1 ? Violation{} : Violation{"liveness", "no ack for a second"};
}

/// A shared group's only online member is on a node that is cut off. The publisher's node dies
/// right after sending PUBACK. Another member must still get the message.
SKALD_MQTT_CASE(a_message_for_a_silent_node_goes_to_another_member) {
  Cluster world(kThree);
  MqttConnection& writer = world.connect_to(1, world.stage.session("w", 0));
  MqttSession& away = world.stage.session("away", kHour);
  MqttConnection& before = world.connect_to(2, away);
  world.subscribe(before, "$share/g/a", QoS::at_least_once);
  before.disconnect();
  MqttConnection& member = world.connect_to(3, world.stage.session("member", 0));
  world.subscribe(member, "$share/g/a", QoS::at_least_once);
  world.cut_off(3, true);
  writer.publish("a", QoS::at_least_once);
  for (int i = 0; i < 500 && world.count("puback") == 0; ++i) world.pass(10 * kMillisecond);
  if (world.count("puback") != 1) return {"liveness", "not acknowledged"};
  world.cluster.nodes[0]->crash();
  world.cluster.nodes[0]->start();
  world.pass(10 * kSecond);
  const std::size_t count = world.delivered(world.connect_to(2, away));
  return count == 1 ? Violation{} : Violation{"I9", std::to_string(count) + " copies"};
}

}  // namespace skald::sim
