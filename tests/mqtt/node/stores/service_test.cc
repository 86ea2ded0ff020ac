// Event loops read routes and retained messages from in-memory snapshots. These tests check that
// the snapshots are rebuilt when a store reopens after a storage failure. The simulator has more
// cases with storage failures (tests/sim/cases/host_cases.cc, weather_cases.cc).
#include <boost/test/unit_test.hpp>

#include "mqtt/node/stores/erasure_match.h"
#include "mqtt/node/stores/read_turns.h"
#include "tests/mqtt/broker/world.h"

namespace skald::broker::service_test {
namespace {

BOOST_AUTO_TEST_SUITE(read_turns)

BOOST_AUTO_TEST_CASE(a_large_read_pauses_only_its_own_line) {
  using Turns = stores::ReadTurns;
  Turns turns;
  std::uint64_t now_us = 0;
  std::string order;
  const auto add = [&](const std::string& tenant, Turns::Scan scan, std::size_t bytes) {
    const auto step = [&order, tenant, bytes](std::uint64_t waited_us) {
      order += tenant + std::to_string(waited_us / 1000) + " ";
      return bytes;
    };
    turns.add(tenant, scan, step, now_us);
  };
  const auto run = [&] { return turns.run([&now_us] { return now_us; }); };
  for (int i = 0; i < 2; ++i) {
    add("a", Turns::Scan::stream, Turns::kRoundBytes + 100 * Turns::kPauseBytes);
    add("b", Turns::Scan::stream, 1);
  }
  BOOST_TEST(run() == 1U);
  BOOST_TEST(order == "a0 ");
  add("a", Turns::Scan::query, 1);
  BOOST_TEST(run() / 1000 == 100U);
  BOOST_TEST(std::exchange(order, "") == "a0 b0 a0 b0 ");
  now_us = 99'000;
  run();
  BOOST_TEST(order == "");
  now_us = 100'000;
  run();
  BOOST_TEST(order == "a100 ");
  now_us = 200'000;
  BOOST_TEST(run() == 0U);
}

BOOST_AUTO_TEST_SUITE_END()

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

BOOST_AUTO_TEST_CASE(the_erasure_of_a_user_matches_only_messages_that_name_it) {
  const auto has = [](const char* user, const char* topic, std::string_view properties,
                      const char* payload) {
    const mqtt::PublicationRef message = mqtt::Publication::make(
        {.publisher = mqtt::persistent_publisher("t", "id", 1)}, "t", topic, properties, payload);
    return stores::ErasureMatch("t", {.user = user}).has(mqtt::PublicationView::of(message));
  };
  std::string of_ann;
  queue::put_envelope(of_ann, {.id = queue::Id(1, 0, 0).text(), .client_id = "id", .user = "ann"});
  BOOST_TEST(!has("ann", "a", "", "x"));
  BOOST_TEST((has("ann", "a", of_ann, "x") && !has("bob", "a", of_ann, "x")));
  const char* const state = "$SYS/brokers/cluster/state/id";
  BOOST_TEST(has("ann", state, "", R"({"clientid":"id","username":"ann"})"));
  BOOST_TEST(!has("ann", state, "", R"({"clientid":"id","username":"anna"})"));
  BOOST_TEST(!has("undefined", state, "", R"({"clientid":"id","username":"undefined"})"));
}

}  // namespace
}  // namespace skald::broker::service_test
