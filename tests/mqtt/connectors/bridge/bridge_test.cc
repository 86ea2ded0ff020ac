// Tests how a bridge connects, reports its state, and handles messages that one side refuses.
#include <boost/test/unit_test.hpp>
#include <set>
#include <string>
#include <vector>

#include "mqtt/connectors/bridge/state_guard.h"
#include "tests/mqtt/connectors/bridge/world.h"

namespace skald::bridge::bridge_test {
namespace {

using codec::QoS;
using codec::ReasonCode;
using codec::Version;

BOOST_AUTO_TEST_SUITE(bridge)

BOOST_AUTO_TEST_CASE(both_sessions_are_persistent_and_nothing_comes_back) {
  World world(settings_of({"a/# both 1 here/ there/", "b out 0", "b/+ in 2"}));
  world.settle();
  BOOST_TEST(world.bridge().is_up());
  const codec::Connect& remote = *world.brokers[Side::remote].hello;
  BOOST_TEST(remote.client_id == "cloud");
  BOOST_TEST(!remote.clean_start);
  BOOST_TEST(remote.session_expiry_s == 24U * 86'400);
  BOOST_TEST(world.brokers[Side::local].hello->client_id == "$bridge/cloud");
  const auto& here = world.brokers[Side::local].subscriptions;
  const auto& there = world.brokers[Side::remote].subscriptions;
  BOOST_REQUIRE_EQUAL(here.size(), 4);
  BOOST_REQUIRE_EQUAL(there.size(), 2);
  BOOST_TEST(here[2].filter == "$CONTROL/bridge/there/a/%23");
  BOOST_TEST(here[0].filter == "here/a/#");
  BOOST_TEST(there[1].filter == "there/a/#");
  BOOST_TEST(there[0].filter == "b/+");
  BOOST_TEST((there[0].options.qos == QoS::exactly_once));
  for (const auto& entry : {here[0], there[1]}) {
    BOOST_TEST(entry.options.no_local);
    BOOST_TEST(entry.options.retain_as_published);
  }
  BOOST_TEST(world.logged("Bridge cloud: connected to first:1883 with MQTT 5"));
}

BOOST_AUTO_TEST_CASE(a_new_process_ends_the_subscriptions_of_removed_lines) {
  for (std::size_t steps = 0; steps < 80; ++steps) {
    World world(settings_of({"a both 1", "b/%23/+/# both 1", "c both 1"}));
    world.settle();
    // The second reload replaces this bridge before it can connect.
    world.reload(settings_of({"c both 1"}));
    world.reload(settings_of({"a both 1"}));
    world.run(steps);
    world.restart_bridge();
    world.settle();
    const auto filters = [&world](Side side) {
      std::set<std::string> all;
      for (const auto& entry : world.brokers[side].subscriptions) all.insert(entry.filter);
      return all;
    };
    BOOST_TEST((filters(Side::remote) == std::set<std::string>{"a"}));
    BOOST_TEST((filters(Side::local) == std::set<std::string>{"a", "$CONTROL/bridge/a"}));
  }
}

BOOST_AUTO_TEST_CASE(the_description_of_a_large_session_fits_a_connack) {
  for (const std::size_t size : {1, 60'000}) {
    LocalSession session{true, true, std::vector(2000, std::string(size, 'f'))};
    session.filters.emplace_back(kReleaseNote);
    codec::Connack connack;
    connack.user_properties = session.to_properties();
    std::string bytes;
    codec::encode(connack, codec::Version::v5, bytes);
    client::Client client;
    const LocalSession read = LocalSession::of(client.read(bytes).user_properties);
    BOOST_TEST((read.had_messages && read.holds_ids && read.has_release_note()));
    BOOST_TEST(read.filters.size() > 1U);
  }
}

BOOST_AUTO_TEST_CASE(topics_get_the_prefix_of_the_other_side) {
  World world(settings_of({"a/# both 1 here/ there/"}));
  world.brokers[Side::local].offer({"here/a/x", "1", QoS::at_least_once, true});
  world.brokers[Side::remote].offer({"there/a/y", "2", QoS::at_most_once});
  world.brokers[Side::remote].offer({"elsewhere", "3", QoS::exactly_once});
  world.settle();
  const std::vector<FakeBroker::Message> out = {{"there/a/x", "1", QoS::at_least_once, true}};
  const std::vector<FakeBroker::Message> in = {{"here/a/y", "2", QoS::at_most_once, false}};
  BOOST_TEST((world.brokers[Side::remote].published == out));
  BOOST_TEST((world.brokers[Side::local].published == in));
  BOOST_TEST(world.dead_letters == std::vector<std::string>{"elsewhere=3"});
  BOOST_TEST(world.brokers[Side::remote].idle());
}

BOOST_AUTO_TEST_CASE(it_speaks_the_newest_version_that_the_other_broker_takes) {
  for (const bool bit : {true, false}) {
    World world(settings_of({"# both"}));
    world.brokers[Side::remote].newest = Version::v311;
    world.brokers[Side::remote].takes_bridge_bit = bit;
    world.settle();
    BOOST_TEST(world.bridge().is_up());
    BOOST_TEST((world.brokers[Side::remote].hello->version == Version::v311));
    BOOST_TEST(world.brokers[Side::remote].hello->bridge == bit);
  }
}

BOOST_AUTO_TEST_CASE(the_state_topic_tells_0_until_the_first_connection) {
  Settings settings = settings_of({"# both"});
  World world(settings);
  world.link_works = false;
  world.pass(3000);
  const std::vector<std::string> down = {"0"};
  BOOST_TEST(world.brokers[Side::local].states == down);
  BOOST_TEST(world.logged("Bridge cloud: down: the other broker: no route"));
  world.link_works = true;
  world.settle();
  const std::vector<std::string> up = {"0", "1"};
  BOOST_TEST(world.brokers[Side::local].states == up);
  BOOST_TEST(world.brokers[Side::local].hello->will->payload == "0");
}

BOOST_AUTO_TEST_CASE(a_message_that_is_refused_for_good_does_not_stop_the_others) {
  World world(settings_of({"# out 2"}));
  world.settle();
  FakeBroker& remote = world.brokers[Side::remote];
  remote.answer = ReasonCode::topic_name_invalid;
  world.brokers[Side::local].offer({"x", "1"});
  world.brokers[Side::local].offer({"x", "2", QoS::at_least_once});
  world.settle();
  remote.answer = ReasonCode::success;
  world.brokers[Side::local].offer({"x", "3"});
  world.settle();
  BOOST_REQUIRE_EQUAL(remote.published.size(), 1);
  BOOST_TEST(remote.published[0].payload == "3");
  BOOST_TEST(world.bridge().passage(Side::local).dropped == 0);
  BOOST_TEST(world.bridge().passage(Side::local).dead_letters == 2);
  BOOST_TEST(world.brokers[Side::local].idle());
  BOOST_TEST(world.logged("topic_name_invalid"));
}

BOOST_AUTO_TEST_CASE(a_full_broker_gets_the_message_again_later) {
  World world(settings_of({"# out 2"}));
  world.settle();
  FakeBroker& remote = world.brokers[Side::remote];
  remote.answer = ReasonCode::quota_exceeded;
  world.brokers[Side::local].offer({"x", "1", QoS::at_least_once});
  world.run(100);
  BOOST_TEST(remote.published.empty());
  BOOST_TEST(world.logged("the other broker refuses the message on \"x\": quota_exceeded"));
  remote.answer = ReasonCode::success;
  world.settle();
  BOOST_REQUIRE_EQUAL(remote.published.size(), 1);
}

BOOST_AUTO_TEST_CASE(a_broker_without_qos_2_gets_qos_1) {
  World world(settings_of({"# out 2"}));
  world.brokers[Side::remote].max_qos = QoS::at_least_once;
  world.brokers[Side::local].offer({"x", "1"});
  world.settle();
  BOOST_REQUIRE_EQUAL(world.brokers[Side::remote].published.size(), 1);
  BOOST_TEST((world.brokers[Side::remote].published[0].qos == QoS::at_least_once));
  BOOST_TEST(world.brokers[Side::local].idle());
}

BOOST_AUTO_TEST_CASE(a_line_without_a_qos_keeps_that_of_the_publish_from_level_5_on) {
  for (const std::uint32_t level : {4U, 5U}) {
    Settings settings = settings_of({"t both"});
    settings.level = level;
    World world(settings);
    world.brokers[Side::remote].max_qos = QoS::at_least_once;
    world.settle();
    const auto qos_at = [&](Side side) {
      return world.brokers[side].subscriptions.at(0).options.qos;
    };
    BOOST_TEST((qos_at(Side::local) == (level == 5 ? QoS::exactly_once : QoS::at_most_once)));
    BOOST_TEST((qos_at(Side::remote) == (level == 5 ? QoS::at_least_once : QoS::at_most_once)));
  }
}

BOOST_AUTO_TEST_CASE(a_silent_broker_is_given_up) {
  Settings settings = settings_of({"# out"});
  settings.options.protocol = config::BridgeProtocol::v5;
  Bridge bridge(settings, 1);
  bridge.start(0);
  BOOST_TEST(bridge.wants(Side::remote));
  BOOST_TEST(!bridge.wants(Side::local));
  bridge.connected(Side::remote, 0);
  bridge.tick(Bridge::kAnswerMs);
  BOOST_TEST(!bridge.wants(Side::remote));
  const std::vector<LogLine> lines = bridge.take_lines();
  BOOST_REQUIRE_EQUAL(lines.size(), 1);
  BOOST_TEST(lines[0].text == "Bridge cloud: down: the other broker does not answer");
  BOOST_TEST(bridge.address() == "second:1883");
}

BOOST_AUTO_TEST_CASE(a_stranger_at_the_other_end_does_no_harm) {
  const std::string publish("\x30\x03\x00\x01x", 5);
  const std::string connack("\x20\x03\x00\x00\x00", 5);
  for (const std::string& answer : {publish, std::string("\x20\x03\xFF\x00\x00", 5),
                                    std::string("\xD0\x00", 2), connack + publish}) {
    Bridge bridge(settings_of({"# both"}), 1);
    bridge.start(0);
    bridge.connected(Side::remote, 0);
    bridge.received(Side::remote, answer, 0);
    BOOST_TEST(bridge.wants(Side::remote) == answer.starts_with(connack));
  }
}

BOOST_AUTO_TEST_CASE(only_a_bridge_writes_its_state) {
  StateGuard guard;
  guard.set({settings_of({"# out"}).options});
  const std::string cloud = state_topic_of("cloud");
  const auth::Identity bridge = *auth::own_identity(auth::ClientKind::bridge, "");
  const auth::Identity client{.tenant = "default", .user = ""};
  BOOST_TEST(guard.allows(bridge, "$bridge/cloud", cloud));
  BOOST_TEST(!guard.allows(client, "cloud", cloud));
  BOOST_TEST(!guard.allows(bridge, "$bridge/other", cloud));
  BOOST_TEST(guard.allows({.tenant = "home", .user = ""}, "cloud", cloud));
  BOOST_TEST(guard.allows(client, "far", state_topic_of("far")));
  BOOST_TEST(!guard.allows(client, "near", state_topic_of("far")));
  BOOST_TEST(!guard.allows(client, "far", state_topic_of("far") + "/more"));
  BOOST_TEST(guard.allows(client, "far", "state"));
}

BOOST_AUTO_TEST_CASE(the_names_of_a_bridge_give_no_right_to_a_state) {
  StateGuard guard;
  guard.set({settings_of({"# out"}).options});
  const auth::Identity bridge = *auth::own_identity(auth::ClientKind::bridge, "");
  const auth::Identity namesake{.tenant = bridge.tenant, .user = bridge.user};
  BOOST_TEST(guard.allows(bridge, "$bridge/cloud", state_topic_of("far")));
  BOOST_TEST(!guard.allows(namesake, "$bridge/cloud", state_topic_of("far")));
  BOOST_TEST(!guard.allows(namesake, "$bridge/cloud", state_topic_of("cloud")));
  const auth::Identity person = *auth::own_identity(auth::ClientKind::operator_, "");
  BOOST_TEST(!guard.allows(person, "$bridge/cloud", state_topic_of("cloud")));
}

BOOST_AUTO_TEST_CASE(a_stopped_bridge_wants_nothing) {
  World world(settings_of({"# out"}));
  world.settle();
  world.bridge().stop();
  BOOST_TEST(!world.bridge().wants(Side::local));
  BOOST_TEST(!world.bridge().wants(Side::remote));
  // The output is a DISCONNECT that asks the broker to publish the will.
  BOOST_TEST(!world.bridge().output(Side::local).empty());
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::bridge::bridge_test
