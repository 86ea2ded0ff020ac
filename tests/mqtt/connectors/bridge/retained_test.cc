// Tests how a bridge keeps the retained messages of its two brokers in sync across restarts and
// link failures.
#include <boost/test/unit_test.hpp>
#include <string>

#include "config/bridges.h"
#include "tests/mqtt/connectors/bridge/world.h"

namespace skald::bridge::retained_test {
namespace {

using codec::QoS;
using codec::Version;

void retain(World& world, Side side, const std::string& value, QoS qos) {
  world.brokers[side].route({"t", value, qos, true});
}

void take_link_down(World& world) {
  world.settle();
  world.link_works = false;
  world.pass(1000);
}

void expect_everywhere(World& world, const std::string& value) {
  world.link_works = true;
  world.settle();
  for (const Side side : {Side::local, Side::remote}) {
    BOOST_TEST_INFO(name_of(side));
    BOOST_TEST(world.brokers[side].retained["t"].message.payload == value);
  }
}

/// Calls `test(world, side, qos, both)` for every combination of:
/// * the MQTT version
/// * the side that publishes
/// * a one-way or two-way entry in the bridge's `topics`
/// * the QoS of that entry, up to `most`
/// * the QoS of the message, 0 or 1
template <class Test>
void for_all_lines(int most, Test test) {
  for (int cell = 0; cell < 8 * (most + 1) * 2; ++cell) {
    const Side side = cell % 2 == 0 ? Side::local : Side::remote;
    const char* one_way = side == Side::local ? "t out " : "t in ";
    const std::string line = (cell / 2 % 2 == 0 ? one_way : "t both ") + std::to_string(cell / 16);
    const QoS qos = cell / 8 % 2 == 0 ? QoS::at_most_once : QoS::at_least_once;
    World world(settings_of({line}), static_cast<std::uint64_t>(cell) + 1);
    if (cell / 4 % 2 == 0) world.brokers[Side::remote].newest = Version::v311;
    BOOST_TEST_INFO_SCOPE(line << ", from " << name_of(side) << ", cell " << cell);
    world.settle();
    test(world, side, qos, line.contains("both"));
  }
}

/// True if the bridge is expected to miss a retained message that is published while the link is
/// down. This happens at QoS 0, which the remote broker does not queue. The bridge could fetch all
/// retained messages again, but avoids that because they could push live messages out of the remote
/// queue.
bool is_missed(World& world, Side from, QoS qos) {
  return from == Side::remote && qos == QoS::at_most_once &&
         config::parse_bridge_topic(world.bridge().settings().options.topics.front())->qos > 0;
}

BOOST_AUTO_TEST_SUITE(retained)

BOOST_AUTO_TEST_CASE(a_broker_that_restarts_empty_gets_them_again) {
  for (const bool publisher_forgets : {false, true}) {
    for_all_lines(2, [publisher_forgets](World& world, Side side, QoS qos, bool both) {
      if (publisher_forgets && !both) return;
      retain(world, side, "value", qos);
      take_link_down(world);
      FakeBroker& empty = world.brokers[publisher_forgets ? side : other(side)];
      empty.lose_session();
      empty.retained.clear();
      expect_everywhere(world, "value");
    });
  }
}

BOOST_AUTO_TEST_CASE(a_change_while_the_link_is_down_arrives) {
  for (const bool restarts : {false, true}) {
    for_all_lines(1, [restarts](World& world, Side side, QoS qos, bool) {
      if (is_missed(world, side, qos)) return;
      retain(world, side, "old", qos);
      take_link_down(world);
      retain(world, side, "new", qos);
      if (restarts) world.restart_bridge();
      expect_everywhere(world, "new");
    });
  }
}

BOOST_AUTO_TEST_CASE(an_unchanged_value_does_not_replace_the_change_of_the_other_side) {
  for_all_lines(1, [](World& world, Side side, QoS qos, bool both) {
    if (!both || is_missed(world, other(side), qos)) return;
    retain(world, side, "old", qos);
    take_link_down(world);
    retain(world, other(side), "new", qos);
    expect_everywhere(world, "new");
  });
}

BOOST_AUTO_TEST_CASE(the_node_wins_when_both_sides_have_changed) {
  for_all_lines(1, [](World& world, Side, QoS qos, bool both) {
    if (!both) return;
    take_link_down(world);
    retain(world, Side::local, "here", qos);
    retain(world, Side::remote, "there", qos);
    expect_everywhere(world, "here");
  });
}

BOOST_AUTO_TEST_CASE(a_value_in_flight_is_recognised_by_its_whole_topic) {
  const std::string start(200, 't');  // a Request keeps only 200 bytes of a topic, for logging
  Request request = Request::of(Request::Kind::message, 1, start + "a");
  request.retains = true;
  PendingRequests pending(5);
  pending.sent(request, 0);
  BOOST_TEST(pending.retains(start + "a"));
  BOOST_TEST(!pending.retains(start + "b"));
  BOOST_TEST(!pending.retains(start));
}

BOOST_AUTO_TEST_CASE(a_new_connection_does_not_repeat_those_of_qos_1_and_2) {
  for (int cell = 0; cell < 4; ++cell) {
    const Side side = cell % 2 == 0 ? Side::local : Side::remote;
    World world(settings_of({cell < 2 ? "t both 1" : "t both 2"}));
    world.settle();
    retain(world, side, "value", QoS::exactly_once);
    take_link_down(world);
    expect_everywhere(world, "value");
    BOOST_TEST(world.brokers[other(side)].published.size() == 1U);
    BOOST_TEST(world.brokers[side].published.empty());
  }
}

BOOST_AUTO_TEST_CASE(they_pass_once_if_the_first_attempts_fail) {
  for (int cell = 0; cell < 4; ++cell) {
    Settings settings = settings_of({"t out 2"});
    settings.options.outgoing_retain = cell % 2 == 0;
    World world(settings);
    retain(world, Side::local, "value", QoS::exactly_once);
    world.link_works = false;
    world.pass(5000);
    if (cell >= 2) world.restart_bridge();
    world.pass(5000);
    world.link_works = true;
    world.settle();
    BOOST_TEST(world.brokers[Side::remote].published.size() == 1U, "cell " << cell);
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::bridge::retained_test
