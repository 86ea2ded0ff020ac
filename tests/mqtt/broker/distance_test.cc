// Three nodes on long or thin links: round trips, and bytes that pass only once (P14).
#include <algorithm>
#include <boost/test/unit_test.hpp>

#include "tests/mqtt/broker/world.h"

namespace skald::broker::distance_test {
namespace {

constexpr sim::Micros kRoundTrip = 60 * kMillisecond;
const std::string kLarge(50'000, 't');

struct Far : World {
  explicit Far(std::uint64_t bytes_per_s = 10'000'000)
      : World({.nodes = 3, .voters = 3, .network_delay = 100}, 2,
              {.delay_min = kRoundTrip / 2, .delay_spread = 100, .bytes_per_s = bytes_per_s}) {}

  MqttConnection& join(std::size_t number, MqttSession& session) {
    MqttConnection& connection = begin_to_connect(number, session);
    round_trips([&] { return connection.is_open(); });
    return connection;
  }
  std::uint64_t round_trips(auto is_done) {
    std::uint64_t halves = 0;
    for (pass(kRoundTrip / 2); !is_done(); pass(kRoundTrip / 2)) BOOST_REQUIRE(++halves < 2000);
    return halves / 2;
  }
  std::uint64_t suback(MqttConnection& client, const std::string& filter,
                       QoS qos = QoS::at_least_once) {
    const std::uint32_t operation = client.subscribe(filter, {.qos = qos});
    return round_trips([&] { return client.answer(operation); });
  }
  std::uint64_t puback(MqttConnection& client, const std::string& topic) {
    const std::size_t before = stage.history.acked;
    client.publish(topic, QoS::at_least_once);
    return round_trips([&] { return stage.history.acked > before; });
  }
  void leave(MqttConnection& client) {
    client.disconnect();
    pass(kSecond);
  }

  MqttSession& device = stage.session("device", kHour);
  MqttConnection& writer = join(1, stage.session("writer", 0));
};

BOOST_AUTO_TEST_SUITE(distance)

BOOST_FIXTURE_TEST_CASE(an_unchanged_subscribe_waits_only_for_what_it_is_owed, Far) {
  writer.publish("kept", QoS::at_least_once, true);
  MqttConnection& first = join(1, device);
  BOOST_TEST(suback(first, "plain") >= 3U);
  suback(first, "kept");
  pass(kSecond);
  leave(first);
  for (const std::size_t number : {1, 2, 3}) {
    MqttConnection& again = join(number, device);
    BOOST_TEST(suback(again, "plain") == 0U);
    BOOST_TEST(suback(again, "kept") <= 2U);
    puback(writer, "plain");
    pass(kSecond);
    BOOST_TEST(delivered(again) == 2U);
    leave(again);
  }
  BOOST_TEST(suback(join(2, device), "plain", QoS::exactly_once) >= 3U);
}

/// That connection may have left a change of the route half done, or still on its way.
BOOST_FIXTURE_TEST_CASE(after_a_lost_connection_one_subscribe_takes_the_whole_way, Far) {
  suback(join(3, device), "plain");
  cut_off(3, true);
  pass(2 * kSecond);
  leave(join(1, device));
  MqttConnection& later = join(2, device);
  BOOST_TEST(suback(later, "plain") >= 3U);
  leave(later);
  BOOST_TEST(suback(join(2, device), "plain") == 0U);
}

BOOST_FIXTURE_TEST_CASE(a_backlog_does_not_take_a_round_trip_for_each_window, Far) {
  device.receive_maximum = 5;
  MqttConnection* reader = &join(1, device);
  suback(*reader, "a");
  for (const std::size_t number : {1, 2, 3}) {
    leave(*reader);
    publish_all(writer, "a", 1000);
    reader = &join(number, device);
    BOOST_TEST(round_trips([&] { return delivered(*reader) >= 1000; }) < 20U);
    BOOST_TEST(std::ranges::is_sorted(messages(*reader)));
    BOOST_TEST(delivered(*reader) == 1000U);
    pass(kSecond);
  }
}

BOOST_AUTO_TEST_CASE(a_delivery_that_is_under_way_is_not_repeated) {
  Far world(10'000);
  MqttConnection& reader = world.join(2, world.stage.session("reader", 0));
  world.suback(reader, "+");
  const std::uint64_t before = world.cluster.links.bulk_bytes();
  world.puback(world.writer, kLarge);
  world.pass(20 * kSecond);
  BOOST_TEST(world.delivered(reader) == 1U);
  BOOST_TEST(world.cluster.links.bulk_bytes() - before < 2 * kLarge.size());
}

/// It passes one link to the leader, and two to the followers.
BOOST_AUTO_TEST_CASE(a_command_that_is_under_way_is_not_repeated) {
  Far world(15'000);
  MqttConnection& reader = world.join(2, world.device);
  world.suback(reader, "+");
  world.leave(reader);
  for (const std::size_t number : {1, 2, 3}) {
    MqttConnection& writer = world.join(number, world.stage.session(std::to_string(number), 0));
    const std::uint64_t before = world.cluster.links.bulk_bytes();
    world.puback(writer, kLarge);
    world.pass(30 * kSecond);
    BOOST_TEST(world.cluster.links.bulk_bytes() - before < 4 * kLarge.size());
  }
}

BOOST_AUTO_TEST_CASE(a_crowded_link_drops_only_what_all_its_receivers_get_at_qos_0) {
  Far world(100'000);
  MqttConnection& viewer = world.join(2, world.stage.session("viewer", 0));
  MqttConnection& keen = world.join(2, world.stage.session("keen", 0));
  world.suback(viewer, "+", QoS::at_most_once);
  const auto flood = [&world] {
    const std::size_t before = world.stage.history.acked;
    for (int i = 0; i < 40; ++i, world.pass(200 * kMillisecond))
      world.writer.publish(kLarge.substr(10'000), QoS::at_least_once);
    const std::size_t unacked = before + 40 - world.stage.history.acked;
    world.pass(15 * kSecond);
    return unacked;
  };
  BOOST_TEST(flood() == 0U);
  BOOST_TEST((world.delivered(viewer) > 15 && world.delivered(viewer) < 40));
  world.suback(keen, "+");
  BOOST_TEST(flood() > 0U);
  BOOST_TEST(world.delivered(keen) == 40U);
  world.leave(keen);
  BOOST_TEST(flood() == 0U);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::broker::distance_test
