// Tests when acknowledgements are sent.
#include <boost/test/unit_test.hpp>

#include "mqtt/protocol/codec/reasons.h"
#include "tests/mqtt/broker/plain_client.h"

namespace skald::broker::acks_test {
namespace {

BOOST_AUTO_TEST_SUITE(acks)

/// [MQTT-4.6.0-2]: the second publish has no receiver and is done at once, but its PUBACK must wait
/// until the first publish is on disk.
BOOST_AUTO_TEST_CASE(they_keep_the_order_of_their_publishes) {
  World world;
  MqttConnection& away = world.connect(world.stage.session("away", kHour));
  world.subscribe(away, "t", QoS::at_least_once);
  away.disconnect();
  MqttConnection& writer = world.connect("w");
  world.node.disk().stall(kSecond);
  writer.publish("t", QoS::at_least_once);
  writer.publish("nobody", QoS::at_least_once);
  world.pass(kSecond / 2);
  BOOST_TEST(world.count("puback") == 0U);
  world.pass(kSecond);
  BOOST_TEST(world.count("puback") == 2U);
}

/// A node that is cut off stops acknowledging publishes. Once the other nodes have ended its
/// liveness epoch, no inbox accepts its messages.
BOOST_AUTO_TEST_CASE(none_leaves_after_the_end_of_the_epoch) {
  World world({.nodes = 3, .voters = 3});
  MqttConnection& away = world.connect(world.stage.session("away", kHour));
  world.subscribe(away, "t", QoS::at_least_once);
  away.disconnect();
  MqttConnection& writer = world.connect("w");
  const auto cut_off = static_cast<sim::Machine>(writer.node().id().value);
  sim::Network& network = world.cluster.links.network();
  for (const auto& node : world.cluster.nodes) {
    network.cut(cut_off, static_cast<sim::Machine>(node->id().value));
    network.cut(static_cast<sim::Machine>(node->id().value), cut_off);
  }
  writer.publish("t", QoS::at_least_once);
  world.pass(4500 * kMillisecond);
  network.heal_all();
  world.pass(3 * kSecond);
  BOOST_TEST(world.count("puback") == 0U);
  BOOST_TEST(writer.is_closed());
}

/// The node dies before the inbox has heard that the first publish is done. So the second one
/// counts as its resend.
BOOST_AUTO_TEST_CASE(a_publish_with_an_accepted_packet_id_is_validated) {
  World world;
  PlainClient first(world.node, {"device", kHour});
  world.pass(kSecond + 20 * kMillisecond);  // just after a tick: the next would tell the inbox
  first.publish("t", "x", QoS::exactly_once);
  for (int i = 0; i < 1000 && first.acks.empty(); ++i) world.pass(kMillisecond);
  world.node.crash();
  world.node.start();
  world.pass(3 * kSecond);
  PlainClient second(world.node, {"device", kHour});
  second.publish("$share/reserved", "x", QoS::exactly_once);
  world.pass(kSecond);
  BOOST_REQUIRE(first.acks.size() == 1 && second.acks.size() == 1);
  BOOST_TEST(codec::name(second.acks[0].reason) == codec::name(codec::ReasonCode::not_authorized));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::broker::acks_test
