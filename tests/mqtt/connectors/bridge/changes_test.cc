// Tests that a change of a bridge affects only new messages.
#include <boost/test/unit_test.hpp>
#include <string>
#include <vector>

#include "mqtt/connectors/bridge/former_topics.h"
#include "tests/mqtt/connectors/bridge/world.h"

namespace skald::bridge::changes_test {
namespace {

std::string topics_at(World& world, Side side) {
  std::string all;
  for (const auto& one : world.brokers[side].published) all += (all.empty() ? "" : " ") + one.topic;
  return all;
}

Settings paused(TopicLines topics) {
  Settings settings = settings_of(std::move(topics));
  settings.options.paused = true;
  return settings;
}

BOOST_AUTO_TEST_SUITE(changes)

BOOST_AUTO_TEST_CASE(a_message_passes_by_the_lines_that_have_collected_it) {
  const struct {
    TopicLines before, after;
    Side from;
    const char *topic, *arrives;  // it is published before the change, and when the link is back
  } kCases[] = {
      {{"v1/# out 2 a/ b/"}, {"v2/# out 2"}, Side::local, "a/v1/x", "b/v1/x"},
      {{"v1/# in 2 a/ b/"}, {"v2/# in 2"}, Side::remote, "b/v1/x", "a/v1/x"},
      {{"x out 2 \"\" old/"}, {"x out 2 \"\" new/"}, Side::local, "x", "old/x new/x"},
      {{"x in 2 old/"}, {"x in 2 new/"}, Side::remote, "x", "old/x new/x"},
      {{"x out 2"}, {"x in 2"}, Side::local, "x", "x"},
      {{"x in 2"}, {"x out 2"}, Side::remote, "x", "x"},
      {{"x both 2"}, {"x both 0"}, Side::local, "x", "x x"},
      {{"x out 2", "y out 2"}, {"y out 2"}, Side::local, "x", "x"},
      {{"# in 2 all/"}, {"x in 2 own/", "# in 2 all/"}, Side::remote, "x", "all/x own/x"},
      {{"x in 2 own/", "# in 2 all/"}, {"# in 2 new/"}, Side::remote, "x", "own/x new/x"},
  };
  for (const auto& one : kCases) {
    World world(settings_of(one.before));
    world.settle();
    world.link_works = false;
    world.pass(100);
    world.brokers[one.from].route({one.topic, "old"});
    world.reload(settings_of({"between both 1"}));
    world.pass(3000);
    world.reload(settings_of(one.after));
    world.pass(3000);
    world.restart_bridge();
    world.link_works = true;
    world.settle();
    world.brokers[one.from].route({one.topic, "new"});
    world.settle();
    BOOST_TEST(topics_at(world, other(one.from)) == one.arrives, one.before.front());
  }
}

BOOST_AUTO_TEST_CASE(mqtt_3_takes_the_newest_line_that_matches) {
  World world(settings_of({"a in 1 old/", "b in 1 old/"}));
  world.brokers[Side::remote].newest = codec::Version::v311;
  world.settle();
  world.reload(settings_of({"b in 1 new/"}));
  for (const char* topic : {"a", "b"}) world.brokers[Side::remote].route({topic, "1"});
  world.settle();
  BOOST_TEST(topics_at(world, Side::local) == "old/a new/b");
}

BOOST_AUTO_TEST_CASE(a_removed_line_does_not_let_the_other_broker_publish_for_ever) {
  for (const bool clean : {false, true}) {
    World world(settings_of({"# in 1"}));
    world.settle();
    Settings narrow = settings_of({"a in 1"});
    narrow.options.clean_start = clean;
    world.reload(narrow);
    const auto passes_after = [&world](std::uint64_t ms) {
      world.pass(ms);
      world.brokers[Side::local].published.clear();
      world.brokers[Side::remote].offer({"b", "1"});
      world.settle();
      return topics_at(world, Side::local) == "b";
    };
    for (int i = 0; i < 2; ++i) BOOST_TEST(passes_after(Bridge::kFormerMs * 3 / 4) == !clean);
    BOOST_TEST(!passes_after(Bridge::kFormerMs));
    for (int i = 0; i < 2; ++i) {
      world.restart_bridge();
      BOOST_TEST(!passes_after(0));
    }
  }
}

BOOST_AUTO_TEST_CASE(a_bridge_that_may_not_connect_only_tells_that_it_is_down) {
  Settings lacking = settings_of({"a out 2"});
  lacking.options.lacks = "a secret";
  for (const Settings& settings : {paused({"a out 2"}), lacking}) {
    World world(settings);
    world.brokers[Side::local].provide("a");
    world.brokers[Side::local].route({"a", "1"});
    world.pass(100'000);
    BOOST_TEST(world.brokers[Side::remote].connections == 0U);
    BOOST_TEST(world.brokers[Side::local].connections == 1U);
    BOOST_TEST(world.brokers[Side::local].hello->session_expiry_s == UINT32_MAX);
    BOOST_TEST(world.bridge().troubles().empty());
    world.reload(settings_of({"a out 2"}));
    world.settle();
    BOOST_TEST(topics_at(world, Side::remote) == "a");
  }
}

BOOST_AUTO_TEST_CASE(a_bridge_connects_only_when_the_node_has_set_its_routes) {
  bool has_routes = false;
  Settings settings = settings_of({"a out 1"});
  settings.has_routes = [&has_routes] { return has_routes; };
  World world(settings);
  world.pass(5000);
  for (const Side side : {Side::local, Side::remote})
    BOOST_TEST(world.brokers[side].connections == 0U);
  BOOST_TEST(world.bridge().troubles().size() == 1U);
  has_routes = true;
  world.pass(1000);
  BOOST_TEST(world.bridge().is_up());
  BOOST_TEST(world.bridge().troubles().empty());
}

BOOST_AUTO_TEST_CASE(a_message_of_a_forgotten_line_becomes_a_dead_letter) {
  World world(settings_of({"old out 1"}));
  world.settle();
  world.link_works = false;
  world.pass(100);
  world.brokers[Side::local].route({"old", "1"});
  TopicLines many;
  while (many.size() < config::kMaxBridgeTopics) many.push_back(std::to_string(many.size()));
  world.reload(settings_of(many));
  world.reload(settings_of({"new out 1"}));
  world.link_works = true;
  world.settle();
  BOOST_TEST(world.dead_letters == std::vector<std::string>{"old=1"});
  BOOST_TEST(world.brokers[Side::local].idle());
}

BOOST_AUTO_TEST_CASE(many_changes_of_many_lines_forget_no_removed_line) {
  TopicLines topics, former;
  for (int i = 0; i < 900; ++i) topics.push_back(std::to_string(i));
  for (int i = 0; i < 50; ++i) {
    const TopicLines before = topics;
    topics[i] += "/new";
    former = with_change(former, before, topics);
    BOOST_TEST((versions_in(former).front() == before));
  }
  for (int i = 0; i < 50; ++i) BOOST_TEST(std::ranges::count(former, std::to_string(i)) == 1);
  BOOST_TEST(former.size() - std::ranges::count(former, "") <= config::kMaxBridgeTopics);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::bridge::changes_test
