// Tests a bridge against fake brokers that imitate the quirks of real ones. The bridge must never
// hang silently, and may give up a message only if the broker has refused it.
#include <boost/test/unit_test.hpp>
#include <optional>
#include <string>
#include <vector>

#include "tests/mqtt/connectors/bridge/world.h"

namespace skald::bridge::broker_quirks_test {
namespace {

using codec::QoS;
using codec::ReasonCode;
using codec::Version;
using Message = FakeBroker::Message;
using Texts = std::vector<std::string>;

Texts topics_at(const FakeBroker& broker) {
  Texts all;
  for (const Message& message : broker.published) {
    if (all.empty() || all.back() != message.topic) all.push_back(message.topic);
  }
  return all;
}

bool has_trouble(World& world, const std::string& part) {
  for (const std::string& line : world.bridge().troubles()) {
    if (line.contains(part)) return true;
  }
  return false;
}

BOOST_AUTO_TEST_SUITE(habits)

BOOST_AUTO_TEST_CASE(a_message_that_ends_each_connection_is_set_aside) {
  for (const Side to : {Side::remote, Side::local}) {
    for (const QoS qos : {QoS::at_least_once, QoS::exactly_once}) {
      for (std::uint64_t seed = 1; seed <= 4; ++seed) {
        World world(settings_of({"# both 2"}), seed);
        unsigned closes = 0;
        world.brokers[to].closes_at = [&closes](const Message& message) {
          return message.payload == "bad" && ++closes > 0;
        };
        for (const char* payload : {"1", "bad", "2", "3"}) {
          world.brokers[other(to)].offer({"t", payload, qos});
        }
        world.pass(90'000);
        BOOST_TEST(world.brokers[to].published.back().payload == "3");
        if (qos == QoS::exactly_once) BOOST_TEST(world.brokers[to].published.size() == 3U);
        BOOST_TEST(world.brokers[other(to)].idle());
        BOOST_TEST(world.bridge().passage(other(to)).set_aside == 1U);
        BOOST_TEST(world.dead_letters == Texts{"t=bad"});
        // The sixth close follows the witness. Allow one more: if several messages were in flight
        // at the first close, the bridge cannot blame it on this message.
        BOOST_TEST((closes == 6 || closes == 7));
        BOOST_TEST(world.logged("the message on \"t\" is set aside: "));
        BOOST_TEST(world.bridge().troubles().empty());
      }
    }
  }
}

BOOST_AUTO_TEST_CASE(without_a_limit_it_is_reported_and_kept) {
  Settings settings = settings_of({"# out 1"});
  settings.options.set_aside_after = 0;
  World world(settings);
  world.brokers[Side::remote].closes_at = [](const Message&) { return true; };
  world.brokers[Side::local].offer({"t", "1", QoS::at_least_once});
  world.pass(29'000);
  BOOST_TEST(!world.bridge().is_stuck(Side::local));
  world.pass(100'000);
  BOOST_TEST(world.bridge().is_stuck(Side::local));
  BOOST_TEST(
      world.logged("stuck: the message on \"t\" has waited for 30 s: the other broker: cut"));
  world.brokers[Side::remote].closes_at = nullptr;
  world.settle();
  BOOST_TEST(world.brokers[Side::remote].published.size() == 1U);
  BOOST_TEST(!world.bridge().is_stuck(Side::local));
}

BOOST_AUTO_TEST_CASE(a_broker_without_room_or_answer_is_reported_and_loses_nothing) {
  for (const Side to : {Side::remote, Side::local}) {
    for (const bool silent : {true, false}) {
      World world(settings_of({"# both 1"}));
      world.settle();
      FakeBroker& broker = world.brokers[to];
      silent ? void(broker.ignores_topic = "t") : void(broker.answer = ReasonCode::quota_exceeded);
      world.brokers[other(to)].offer({"t", "1", QoS::at_least_once});
      for (const std::uint64_t ms : {31'000U, 400'000U}) {
        world.pass(ms);
        BOOST_TEST(world.bridge().is_stuck(other(to)));
        BOOST_TEST(has_trouble(world, "stuck: the message on \"t\""));
        BOOST_TEST(has_trouble(world, silent ? "does not answer" : "quota_exceeded"));
      }
      broker.ignores_topic.clear();
      broker.answer = ReasonCode::success;
      world.pass(70'000);
      BOOST_TEST(broker.published.size() == 1U);
      BOOST_TEST(world.logged("no longer stuck"));
    }
  }
}

/// Each connection is cut after a fixed time, always before the message is acknowledged.
BOOST_AUTO_TEST_CASE(a_link_that_flaps_drops_nothing) {
  for (const std::uint64_t lasts_ms : {100U, 300U, 1000U, 8000U, 40'000U}) {
    World world(settings_of({"# out 1"}));
    world.brokers[Side::remote].ignores_topic = "slow";
    world.brokers[Side::local].offer({"slow", "1", QoS::at_least_once});
    for (int cuts = 0; cuts < 30; ++cuts) {
      while (!world.brokers[Side::local].connected()) world.step();
      world.pass(lasts_ms);
      world.cut(Side::remote);
      world.step();
    }
    world.brokers[Side::remote].ignores_topic.clear();
    world.pass(120'000);
    BOOST_TEST(world.brokers[Side::remote].published.size() == 1U,
               "connections of " << lasts_ms << " ms");
  }
}

BOOST_AUTO_TEST_CASE(a_link_that_flaps_at_random_drops_nothing) {
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    World world(settings_of({"# out 1"}), seed);
    Random random(seed);
    // No connection lasts long enough to transfer this message.
    world.brokers[Side::remote].ignores_topic = "large";
    world.brokers[Side::local].offer({"large", "1", QoS::at_least_once});
    for (int cuts = 0; cuts < 150; ++cuts) {
      while (!world.brokers[Side::local].connected()) world.step();
      do {
        world.pass(100);
      } while (random.between(1, 10) != 1);
      world.cut(Side::remote);
      world.step();
    }
    BOOST_TEST(world.bridge().passage(Side::local).set_aside == 0U, "seed " << seed);
  }
}

BOOST_AUTO_TEST_CASE(messages_wait_for_a_bridge_that_has_never_connected) {
  World world(settings_of({"# out 2"}));
  world.brokers[Side::local].provide("#");
  world.link_works = false;
  world.pass(500);
  world.brokers[Side::local].route({"t", "early"});
  world.pass(10'000);
  world.link_works = true;
  world.settle();
  BOOST_TEST(topics_at(world.brokers[Side::remote]) == Texts{"t"});
}

BOOST_AUTO_TEST_CASE(a_refused_retained_message_of_qos_0_does_not_end_each_connection) {
  World world(settings_of({"# out 0"}));
  world.brokers[Side::remote].closes_at = [](const Message& one) { return one.topic == "b"; };
  for (const char* topic : {"a", "b", "c"}) {
    world.brokers[Side::local].route({topic, "1", QoS::at_most_once, true});
  }
  world.pass(90'000);
  BOOST_TEST(world.bridge().is_up());
  BOOST_TEST(world.brokers[Side::remote].retained.contains("c"));
  BOOST_TEST(world.logged("the message on \"b\" is set aside: "));
}

BOOST_AUTO_TEST_CASE(retain_can_be_left_out) {
  Settings settings = settings_of({"# out 1"});
  settings.options.outgoing_retain = false;
  settings.options.tell_remote = true;
  World world(settings);
  world.brokers[Side::remote].closes_at = [](const Message& one) { return one.retain; };
  world.brokers[Side::local].route({"t", "1", QoS::at_most_once, true});
  world.settle();
  BOOST_TEST(world.brokers[Side::remote].connections == 1U);
  BOOST_TEST(!world.brokers[Side::remote].hello->will->retain);
  world.cut(Side::remote);
  world.settle();
  BOOST_TEST(world.brokers[Side::remote].published.size() == 1U);
}

BOOST_AUTO_TEST_CASE(a_filter_or_a_state_that_ends_each_connection_is_set_aside) {
  Settings settings = settings_of({"a in 1", "secret in 1", "b in 1", "out out 1"});
  settings.options.tell_remote = true;
  World world(settings);
  FakeBroker& remote = world.brokers[Side::remote];
  remote.closes_at_filter = "secret";
  remote.closes_at = [](const Message& one) { return one.topic.starts_with("$SYS"); };
  world.brokers[Side::local].offer({"out", "1"});
  world.pass(120'000);
  BOOST_TEST(world.bridge().is_up());
  BOOST_TEST(remote.subscriptions.size() == 2U);
  BOOST_TEST(remote.published.size() == 1U);
  BOOST_TEST(world.logged("the subscription to \"secret\" is set aside"));
  BOOST_TEST(world.logged("the bridge's state on \"$SYS/broker/connection/cloud/state\" is set"));
  BOOST_TEST(has_trouble(world, "the other broker refuses the subscription to \"secret\""));

  remote.closes_at_filter.clear();
  world.pass(PendingRequests::kAsideMs);
  world.cut(Side::remote);
  world.pass(60'000);
  BOOST_TEST(remote.subscriptions.size() == 3U);
  BOOST_TEST(world.bridge().troubles().empty());
}

BOOST_AUTO_TEST_CASE(a_filter_that_is_refused_before_a_close_is_set_aside_at_once) {
  World world(settings_of({"a in 1", "secret in 1", "b in 1"}));
  FakeBroker& remote = world.brokers[Side::remote];
  remote.closes_at_filter = remote.refuses_filter = "secret";
  world.pass(20'000);
  BOOST_TEST(world.bridge().is_up());
  BOOST_TEST(remote.subscriptions.size() == 2U);
  BOOST_TEST(remote.connections == 2U);
}

BOOST_AUTO_TEST_CASE(a_code_that_no_ack_may_have_is_a_refusal) {
  World world(settings_of({"# out 2"}));
  world.brokers[Side::remote].answer = ReasonCode::packet_too_large;
  world.brokers[Side::local].offer({"t", "1", QoS::at_least_once});
  world.brokers[Side::local].offer({"t", "2"});
  world.pass(5000);
  BOOST_TEST(world.brokers[Side::local].idle());
  BOOST_TEST(world.brokers[Side::remote].connections == 1U);
  BOOST_TEST(world.logged("refuses the message on \"t\": packet_too_large"));
}

BOOST_AUTO_TEST_CASE(a_message_without_a_valid_topic_becomes_a_dead_letter) {
  World world(settings_of({"# in 2 \"\" site/", "# out 2 here/ \"\""}));
  for (const char* topic :
       {"site/", "site", "site/a+", "site/$SYS/broker/connection/cloud/state", "site/good"}) {
    world.brokers[Side::remote].offer({topic, "x"});
  }
  for (const char* topic : {"here/", "here/good"}) world.brokers[Side::local].offer({topic, "x"});
  world.pass(5000);
  for (const Side side : {Side::local, Side::remote}) {
    BOOST_TEST(topics_at(world.brokers[side]) == Texts{"good"});
    BOOST_TEST(world.brokers[side].idle());
  }
  BOOST_TEST(world.bridge().passage(Side::remote).dead_letters == 4U);
  BOOST_TEST(world.bridge().passage(Side::local).dead_letters == 1U);
}

BOOST_AUTO_TEST_CASE(puback_ends_a_message_of_qos_2) {
  for (std::size_t dies_at = 0; dies_at < 90; dies_at += 11) {
    World world(settings_of({"# out 2"}));
    world.brokers[Side::remote].newest = Version::v311;
    world.brokers[Side::remote].pubacks_qos_2 = true;
    for (int i = 0; i < 30; ++i) world.brokers[Side::local].offer({std::to_string(i), "x"});
    world.run(dies_at);
    // After a restart, the bridge no longer knows which PUBRELs it must answer itself instead of
    // forwarding them.
    world.restart_bridge();
    world.pass(200'000);
    BOOST_TEST(world.brokers[Side::local].idle());
    BOOST_TEST(world.brokers[Side::remote].published.back().topic == "29");
    BOOST_TEST(world.dead_letters.empty());
  }
}

BOOST_AUTO_TEST_CASE(pubrec_ends_a_message_of_qos_1) {
  World world(settings_of({"# out 1"}));
  world.brokers[Side::remote].pubrecs_qos_1 = true;
  for (int i = 0; i < 10; ++i) world.brokers[Side::local].offer({"t", "x", QoS::at_least_once});
  world.settle();
  BOOST_TEST(world.brokers[Side::remote].published.size() == 10U);
  for (const Side side : {Side::local, Side::remote}) BOOST_TEST(world.brokers[side].idle());
}

BOOST_AUTO_TEST_CASE(a_lost_session_is_logged_unless_it_is_wanted) {
  for (const bool clean : {false, true}) {
    Settings settings = settings_of({"# in 1"});
    settings.options.clean_start = clean;
    World world(settings);
    world.settle();
    BOOST_TEST(world.brokers[Side::remote].hello->clean_start == clean);
    BOOST_TEST(!world.logged("no session"));
    world.brokers[Side::remote].lose_session();
    world.cut(Side::remote);
    world.settle();
    BOOST_TEST(world.logged("the other broker has lost the earlier session") == !clean);
    BOOST_TEST(world.brokers[Side::remote].subscriptions.size() == 1U);
  }
}

BOOST_AUTO_TEST_CASE(each_way_to_refuse_a_dialect_leads_to_the_older_one) {
  using namespace std::string_literals;
  for (const std::string& refusal :
       {"\x20\x02\x00\x01"s, "\x20\x03\x00\x01\x00"s, "\x20\x02\x00\x82"s, "\x20\x02\x00\x02"s,
        "\x20\x03\x00\x85\x00"s, "\xE0\x00"s, "\x20"s, ""s}) {
    World world(settings_of({"# out 1"}));
    world.brokers[Side::remote].greets = [&refusal](const codec::Connect& connect) {
      const bool plain = connect.version == Version::v311 && !connect.bridge;
      return plain ? std::nullopt : std::optional(refusal);
    };
    world.pass(90'000);
    BOOST_TEST(world.logged("connected to first:1883 with MQTT 3.1.1"));
  }
}

BOOST_AUTO_TEST_CASE(a_proxy_that_closes_does_not_cost_the_newest_dialect) {
  for (unsigned closes = 1; closes <= 7; ++closes) {
    World world(settings_of({"# out 1"}));
    for (int outage = 0; outage < 2; ++outage) {
      world.brokers[Side::remote].closes_next = closes;
      world.cut(Side::remote);
      world.settle();
      BOOST_TEST(world.bridge().is_up());
    }
    BOOST_TEST(!world.logged("with MQTT 3.1.1"), closes);
  }
}

BOOST_AUTO_TEST_CASE(overlapping_lines_pass_a_message_once) {
  for (const Texts& lines : {Texts{"a/alarm in 2", "a/# in 2"}, Texts{"a/# in 1", "a/alarm in 2"},
                             Texts{"+/alarm in 2", "a/# in 2"}}) {
    World world(settings_of(lines));
    world.settle();
    for (const char* topic : {"a/alarm", "a/other"})
      world.brokers[Side::remote].route({topic, "x"});
    world.settle();
    const auto& got = world.brokers[Side::local].published;
    BOOST_REQUIRE_EQUAL(got.size(), 2);
    BOOST_TEST((got[0].qos == QoS::exactly_once));
    BOOST_TEST(world.brokers[Side::remote].idle());
  }
}

BOOST_AUTO_TEST_CASE(a_covered_filter_is_subscribed_only_while_the_wide_one_is_refused) {
  World world(settings_of({"a/alarm in 2", "a/# in 2"}));
  FakeBroker& remote = world.brokers[Side::remote];
  for (const char* refused : {"a/#", ""}) {
    remote.refuses_filter = refused;
    world.cut(Side::remote);
    world.settle();
    BOOST_REQUIRE_EQUAL(remote.subscriptions.size(), 1);
    BOOST_TEST(remote.subscriptions[0].filter == (*refused != '\0' ? "a/alarm" : "a/#"));
  }
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::bridge::broker_quirks_test
