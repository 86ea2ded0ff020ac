// Tests a bridge's delivery guarantees when a connection breaks, or the bridge restarts, between
// any two packets.
#include <algorithm>
#include <boost/test/unit_test.hpp>
#include <string>
#include <vector>

#include "tests/mqtt/connectors/bridge/world.h"

namespace skald::bridge::connection_loss_test {
namespace {

using codec::QoS;

constexpr int kMessages = 6;

enum class Accident : std::uint8_t { local_lost, remote_lost, remote_late, process_dies };
constexpr Accident kAccidents[] = {Accident::local_lost, Accident::remote_lost,
                                   Accident::remote_late, Accident::process_dies};

void happen(World& world, Accident accident) {
  switch (accident) {
    case Accident::local_lost:
      return world.cut(Side::local);
    case Accident::remote_lost:
      return world.cut(Side::remote);
    case Accident::remote_late:
      return world.cut(Side::remote, true);
    case Accident::process_dies:
      return world.restart_bridge();
  }
}

void offer(World& world, QoS qos) {
  for (int i = 0; i < kMessages; ++i) {
    world.brokers[Side::local].offer({"out/x", std::to_string(i), qos});
    world.brokers[Side::remote].offer({"in/x", std::to_string(i), qos});
  }
}

std::vector<std::string> payloads(const FakeBroker& broker) {
  std::vector<std::string> all;
  for (const FakeBroker::Message& message : broker.published) all.push_back(message.payload);
  return all;
}

const std::vector<std::string> kAll = {"0", "1", "2", "3", "4", "5"};

/// Injects the fault `accident` a total of `cuts` times, once every `between` packets. Then checks
/// the deliveries.
void check(QoS qos, Accident accident, int cuts, std::size_t between, std::uint64_t seed,
           codec::Version version) {
  World world(settings_of({"out/# out 2", "in/# in 2"}), seed);
  world.brokers[Side::remote].newest = version;
  offer(world, qos);
  for (int i = 0; i < cuts; ++i) {
    world.run(between);
    happen(world, accident);
  }
  world.settle();
  for (const Side side : {Side::local, Side::remote}) {
    FakeBroker& broker = world.brokers[side];
    std::vector<std::string> got = payloads(broker);
    BOOST_TEST_INFO_SCOPE("side " << static_cast<int>(side) << ", accident "
                                  << static_cast<int>(accident) << ", between " << between
                                  << ", seed " << seed);
    for (const LogLine& line : world.lines) BOOST_TEST_INFO_SCOPE(line.text);
    BOOST_REQUIRE(broker.idle());
    if (qos == QoS::at_least_once) {
      std::sort(got.begin(), got.end());
      got.erase(std::unique(got.begin(), got.end()), got.end());
    }
    BOOST_REQUIRE_EQUAL_COLLECTIONS(got.begin(), got.end(), kAll.begin(), kAll.end());
  }
}

BOOST_AUTO_TEST_SUITE(cuts)

BOOST_AUTO_TEST_CASE(everything_comes_once_without_accidents) {
  for (const QoS qos : {QoS::at_most_once, QoS::at_least_once, QoS::exactly_once}) {
    check(qos, Accident::process_dies, 0, 0, 1, codec::Version::v5);
  }
}

BOOST_AUTO_TEST_CASE(qos_2_comes_exactly_once_wherever_one_cut_is,
                     *boost::unit_test::label("slow")) {
  for (const codec::Version version : {codec::Version::v5, codec::Version::v311}) {
    for (const Accident accident : kAccidents) {
      for (std::size_t at = 1; at < 140; at += version == codec::Version::v5 ? 1 : 3) {
        check(QoS::exactly_once, accident, 1, at, at, version);
      }
    }
  }
}

BOOST_AUTO_TEST_CASE(qos_2_comes_exactly_once_with_many_cuts) {
  for (std::uint64_t seed = 1; seed <= 80; ++seed) {
    for (const Accident accident : kAccidents) {
      check(QoS::exactly_once, accident, 6, 20 + seed % 37, seed, codec::Version::v5);
    }
  }
}

BOOST_AUTO_TEST_CASE(qos_1_loses_nothing) {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    for (const Accident accident : kAccidents) {
      check(QoS::at_least_once, accident, 4, 20 + seed % 37, seed, codec::Version::v5);
    }
  }
}

/// A node that restarts without its data reuses packet ids from 1. The other broker may still hold
/// id 1 for an unreleased QoS 2 publish, and must not drop the new message as a duplicate.
BOOST_AUTO_TEST_CASE(a_sender_without_its_session_begins_anew) {
  for (const Side loser : {Side::local, Side::remote}) {
    for (std::size_t at = 10; at < 60; at += 7) {
      World world(settings_of({"out/# out 2", "in/# in 2"}), at);
      offer(world, QoS::exactly_once);
      BOOST_TEST_INFO_SCOPE(name_of(loser) << " after " << at << " steps");
      world.run(at);
      world.brokers[loser].lose_session();
      if (loser == Side::local) world.brokers[loser].provide("out/#");
      world.cut(loser);
      if (at % 2 == 0) world.restart_bridge();
      FakeBroker& receiver = world.brokers[other(loser)];
      receiver.published.clear();
      const std::string topic = loser == Side::local ? "out/x" : "in/x";
      for (int i = 0; i < kMessages; ++i) {
        world.brokers[loser].offer({topic, "new " + std::to_string(i)});
      }
      world.settle();
      const auto got = payloads(receiver);
      BOOST_REQUIRE_EQUAL(std::count_if(got.begin(), got.end(),
                                        [](const auto& one) { return one.starts_with("new"); }),
                          kMessages);
    }
  }
}

/// Makes the receiver hold packet id 1, and its sender lose the session.
void leave_a_stale_id(World& world, Side loser) {
  world.settle();
  world.brokers[loser].route({loser == Side::local ? "out/x" : "in/x", "old"});
  while (world.brokers[other(loser)].published.empty()) world.step();
  world.brokers[loser].lose_session();
  world.cut(loser);
}

void check_that_a_new_message_arrives(World& world, Side loser) {
  world.settle();
  world.brokers[loser].route({loser == Side::local ? "out/x" : "in/x", "new"});
  world.settle();
  BOOST_REQUIRE((payloads(world.brokers[other(loser)]) == std::vector<std::string>{"old", "new"}));
}

BOOST_AUTO_TEST_CASE(a_second_accident_does_not_hide_the_loss_of_a_session,
                     *boost::unit_test::label("slow")) {
  for (const Side loser : {Side::local, Side::remote}) {
    for (const Accident accident : kAccidents) {
      for (std::size_t at = 0; at < 8; ++at) {
        BOOST_TEST_INFO_SCOPE(name_of(loser) << ", accident " << static_cast<int>(accident)
                                             << " after " << at << " steps");
        World world(settings_of({"out/# out 2", "in/# in 2"}), at);
        if (accident == Accident::remote_late)
          world.brokers[Side::remote].newest = codec::Version::v311;
        leave_a_stale_id(world, loser);
        while (!world.brokers[loser].connected()) world.step();
        world.run(at);
        happen(world, accident);
        check_that_a_new_message_arrives(world, loser);
      }
    }
  }
}

BOOST_AUTO_TEST_CASE(a_session_that_began_while_the_link_was_down_is_still_new_after_a_restart) {
  World world(settings_of({"out/# out 2"}));
  leave_a_stale_id(world, Side::local);
  world.brokers[Side::local].provide("out/#");
  world.link_works = false;
  for (int i = 0; i < 2; ++i) {
    world.restart_bridge();
    world.pass(5000);
  }
  world.brokers[Side::local].route({"out/x", "queued"});
  world.link_works = true;
  world.restart_bridge();
  world.settle();
  BOOST_TEST((payloads(world.brokers[Side::remote]) == std::vector<std::string>{"old", "queued"}));
  BOOST_TEST(world.brokers[Side::local].subscriptions.size() == 1U);
}

BOOST_AUTO_TEST_CASE(a_new_local_session_collects_messages_during_the_release) {
  World world(settings_of({"out/# out 2"}));
  leave_a_stale_id(world, Side::local);
  world.brokers[Side::local].provide("out/#");
  world.restart_bridge();
  world.run(100);
  BOOST_TEST(world.bridge().troubles().size() == 1U);
  world.brokers[Side::local].route({"out/x", "early"});
  world.settle();
  BOOST_TEST((payloads(world.brokers[Side::remote]) == std::vector<std::string>{"old", "early"}));
}

BOOST_AUTO_TEST_CASE(a_broker_that_ignores_or_refuses_unknown_ids_does_not_keep_the_bridge_down) {
  for (const bool closes : {false, true}) {
    World world(settings_of({"out/# out 2"}));
    leave_a_stale_id(world, Side::local);
    world.brokers[Side::remote].ignores_unknown_pubrel = true;
    world.brokers[Side::remote].pubacks_qos_2 = closes;
    world.restart_bridge();
    check_that_a_new_message_arrives(world, Side::local);
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::bridge::connection_loss_test
