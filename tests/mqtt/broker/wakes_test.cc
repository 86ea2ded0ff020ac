// Tests how a loop saves wakes, on simulated nodes: idle mode, and late removals of routes.
#include <algorithm>
#include <boost/test/unit_test.hpp>
#include <string>
#include <vector>

#include "mqtt/broker/loop/idle_mode.h"
#include "mqtt/node/stores/dist_service.h"
#include "tests/mqtt/broker/world.h"

namespace skald::broker::wakes_test {
namespace {

bool is_in_idle_mode(sim::MqttNode& node) {
  return node.broker_of(0).tick_period_ms() > TimingWheel::kTickMs;
}

BOOST_AUTO_TEST_SUITE(wakes)

BOOST_AUTO_TEST_CASE(only_a_loop_without_connections_enters_idle_mode) {
  World world(kThree);
  BOOST_TEST(is_in_idle_mode(world.node));
  MqttConnection& client = world.begin_to_connect(1, world.stage.session("c", 0));
  world.pass(kMillisecond);
  BOOST_TEST(!is_in_idle_mode(world.node));
  world.pass(5 * kSecond);
  BOOST_TEST(!is_in_idle_mode(world.node));
  client.disconnect();
  world.pass(2 * kSecond);
  BOOST_TEST(is_in_idle_mode(world.node));
}

BOOST_AUTO_TEST_CASE(a_loop_leaves_idle_mode_while_its_node_has_no_lease) {
  World world(kThree);
  world.cut_off(1, true);
  world.pass(2 * kSecond);
  BOOST_TEST(!is_in_idle_mode(world.node));
}

BOOST_AUTO_TEST_CASE(only_the_end_of_idle_mode_calls_for_a_tick_at_once) {
  IdleMode mode;
  mode.tick(false);
  mode.end();
  BOOST_TEST(!mode.take_owed_tick());
  while (mode.tick_period_ms() != IdleMode::kTickMs) mode.tick(false);
  mode.end();
  mode.end();
  BOOST_TEST(mode.take_owed_tick());
  BOOST_TEST(!mode.take_owed_tick());
}

BOOST_AUTO_TEST_CASE(the_route_of_a_client_that_has_left_goes_with_the_next_tick) {
  World world(kThree);
  range::Range& dist = *world.node.ranges(StoreKind::dist).front();
  const auto has_route = [&dist] { return !stores::routes_of(dist).routes().empty(); };
  sim::Micros longest = 0;
  for (int turn = 0; turn < 10; ++turn) {
    MqttConnection& client = world.connect_to(1, world.stage.session("c", 0));
    world.subscribe(client, "a", QoS::at_least_once);
    world.pass(turn * 10 * kMillisecond);
    BOOST_REQUIRE(has_route());
    client.disconnect();
    sim::Micros took = 0;
    for (; has_route() && took < kSecond; took += kMillisecond) world.pass(kMillisecond);
    longest = std::max(longest, took);
  }
  BOOST_TEST(longest > 70 * kMillisecond);
  BOOST_TEST(longest < 150 * kMillisecond);
}

BOOST_AUTO_TEST_CASE(a_full_batch_of_route_removals_does_not_wait_for_the_tick) {
  World world(kThree);
  range::Range& dist = *world.node.ranges(StoreKind::dist).front();
  const auto routes = [&dist] { return stores::routes_of(dist).routes().size(); };
  for (int turn = 0; turn < 4; ++turn) {  // leave at different times between two ticks
    std::vector<MqttConnection*> clients;
    for (int i = 0; i < 22; ++i) {
      const std::string name = "c" + std::to_string(i);
      clients.push_back(&world.begin_to_connect(1, world.stage.session(name, 0)));
      world.pass(50 * kMillisecond);
      for (int n = 0; n < 50; ++n) clients.back()->subscribe(name + "/" + std::to_string(n), {});
    }
    world.pass(kSecond + turn * 25 * kMillisecond);
    BOOST_REQUIRE_EQUAL(routes(), 1100U);
    for (MqttConnection* client : clients) client->disconnect();
    world.pass(25 * kMillisecond);
    BOOST_TEST(routes() < 100U);
    world.pass(kSecond);
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::broker::wakes_test
