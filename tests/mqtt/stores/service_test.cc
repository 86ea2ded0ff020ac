// Event loops read routes and retained messages from in-memory snapshots. These tests check that
// the snapshots are rebuilt when a store reopens after a storage failure. The simulator has more
// cases with storage failures (tests/sim/cases/host_cases.cc, weather_cases.cc).
#include <boost/test/unit_test.hpp>

#include "tests/mqtt/broker/world.h"

namespace skald::broker {
namespace {

BOOST_AUTO_TEST_CASE(routes_are_rebuilt_when_dist_is_reopened) {
  World world;
  MqttConnection& reader = world.connect(world.stage.session("r", kHour));
  world.subscribe(reader, "a", QoS::at_least_once);
  world.node.break_data(StoreKind::dist, 1500 * kMillisecond);
  reader.subscribe("b", {.qos = QoS::at_least_once});
  world.pass(kSecond);
  BOOST_TEST(world.count("suback") == 1U);
  world.pass(3 * kSecond);
  BOOST_TEST(world.count("suback") == 2U);
  MqttConnection& writer = world.connect("w");
  for (const char* topic : {"a", "b"}) writer.publish(topic, QoS::at_least_once);
  world.pass(kSecond);
  BOOST_TEST(world.delivered(reader) == 2U);
}

// The route is only in the log, so the reopened data lacks it until the log has been replayed.
BOOST_AUTO_TEST_CASE(no_message_misses_a_route_while_dist_replays_its_log) {
  World world({.flush_bytes = 1 << 30});
  MqttConnection& reader = world.connect(world.stage.session("r", kHour));
  MqttConnection& writer = world.connect("w");
  world.subscribe(reader, "a", QoS::at_least_once);
  world.node.break_data(StoreKind::dist, 500 * kMillisecond);
  reader.subscribe("b", {.qos = QoS::at_least_once});
  for (int i = 0; i < 15'000; ++i) {
    if (writer.room() > 0) writer.publish("a", QoS::at_least_once);
    world.pass(200);
  }
  world.pass(kSecond);
  BOOST_TEST(world.count("suback") == 2U);
  BOOST_TEST(world.delivered(reader) == writer.acked);
}

BOOST_AUTO_TEST_CASE(retained_messages_are_rebuilt_when_retain_is_reopened) {
  World world;
  MqttConnection& writer = world.connect("w");
  writer.publish("a", QoS::at_least_once, true);
  world.pass(kSecond);
  world.node.break_data(StoreKind::retain, 1500 * kMillisecond);
  writer.publish("b", QoS::at_least_once, true);
  world.pass(kSecond);
  BOOST_TEST(world.count("puback") == 1U);
  world.pass(3 * kSecond);
  MqttConnection& reader = world.connect("r");
  world.subscribe(reader, "+", QoS::at_least_once);
  BOOST_TEST(world.delivered(reader) == 2U);
}

}  // namespace
}  // namespace skald::broker
