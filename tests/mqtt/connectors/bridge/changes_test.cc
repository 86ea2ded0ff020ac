// Tests that a change of a bridge affects only new messages.
#include <boost/test/unit_test.hpp>
#include <string>
#include <vector>

#include "mqtt/connectors/bridge/former_topics.h"
#include "mqtt/protocol/codec/encoder.h"
#include "tests/mqtt/connectors/bridge/world.h"

namespace skald::bridge::changes_test {
namespace {

std::string topics_at(World& world, Side side) {
  std::string all;
  for (const auto& one : world.brokers[side].published) all += (all.empty() ? "" : " ") + one.topic;
  return all;
}

bool has_filter(World& world, const std::string& filter) {
  return std::ranges::count(world.brokers[Side::local].subscriptions, filter,
                            &codec::Subscribe::Entry::filter) > 0;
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

BOOST_AUTO_TEST_CASE(a_bridge_that_may_not_connect_follows_its_lines) {
  Settings lacking = settings_of({"b out 2"});
  lacking.options.lacks = "a secret";
  for (const Settings& changed : {paused({"b out 2"}), lacking}) {
    World world(paused({"a out 2"}));
    world.settle();
    world.brokers[Side::local].route({"a", "1"});
    world.reload(changed);
    world.pass(100);
    for (const char* topic : {"a", "b"}) world.brokers[Side::local].route({topic, "2"});
    world.pass(100'000);
    BOOST_TEST(world.brokers[Side::remote].connections == 0U);
    BOOST_TEST(world.brokers[Side::local].connections == 2U);
    BOOST_TEST(world.bridge().troubles().empty());
    world.reload(settings_of({"b out 2"}));
    world.settle();
    BOOST_TEST(topics_at(world, Side::remote) == "a b");
  }
}

BOOST_AUTO_TEST_CASE(a_bridge_without_a_connection_collects_again_when_its_session_ends) {
  enum class Why { paused, cut_off, unanswered };
  for (const Why why : {Why::paused, Why::cut_off, Why::unanswered}) {
    World world(settings_of({"a out 2"}));
    FakeBroker &local = world.brokers[Side::local], &remote = world.brokers[Side::remote];
    world.settle();
    if (why == Why::paused) world.reload(paused({"a out 2"}));
    if (why == Why::unanswered) remote.greets = [](const codec::Connect&) { return std::string(); };
    world.link_works = why != Why::cut_off;
    world.cut(Side::remote);
    for (unsigned seconds = 10; seconds < 40; ++seconds) {  // at any moment of its attempts
      world.pass(seconds * 1000);
      const unsigned connections = local.connections;
      local.lose_session();
      world.pass(2000 + (why == Why::unanswered ? 60'000 : 0));  // the bounds of gap 102
      BOOST_TEST_REQUIRE(has_filter(world, "a"));
      BOOST_TEST(local.connections == connections + 1);
    }
    BOOST_TEST(world.logged("this node queues no messages of \"a\" for it"));
    local.route({"a", "1"});
    remote.greets = nullptr;
    world.link_works = true;
    if (why == Why::paused) world.reload(settings_of({"a out 2"}));
    world.pass(60'000);
    BOOST_TEST(topics_at(world, Side::remote) == "a");
  }
}

BOOST_AUTO_TEST_CASE(a_paused_bridge_repeats_only_a_refused_subscription_and_backs_off) {
  World world(paused({"a out 1", "$aws/b out 1", "$SYS/c out 0"}));
  FakeBroker& local = world.brokers[Side::local];
  local.refuses_filter = "$aws/b";
  world.pass(1000);
  local.closes_at_filter = "a";
  world.pass(100'000);
  BOOST_TEST(local.connections <= 4 + 100 / world.bridge().settings().options.retry_max_s);
  BOOST_TEST(world.lines.size() == 1U);
  local.refuses_filter.clear();
  world.pass(6000);
  BOOST_TEST(has_filter(world, "$aws/b"));
  const unsigned connections = local.connections;
  world.pass(100'000);
  BOOST_TEST(local.connections == connections);
}

BOOST_AUTO_TEST_CASE(renewals_delay_no_attempt_to_connect) {
  for (const unsigned retry_max_s : {1U, 10U, 300U}) {
    const auto attempts = [retry_max_s](const char* refused) {
      Settings settings = settings_of({"a out 1"});
      settings.options.retry_max_s = retry_max_s;
      World world(settings);
      world.brokers[Side::local].refuses_filter = refused;
      world.brokers[Side::remote].greets = [](const codec::Connect&) { return std::string(); };
      world.pass(2'000'000);
      return world.brokers[Side::remote].connections;
    };
    const unsigned usual = attempts(""), with_renewals = attempts("a");
    BOOST_TEST(with_renewals >= usual * 9 / 10);
    BOOST_TEST(with_renewals <= usual * 11 / 10);
  }
}

BOOST_AUTO_TEST_CASE(a_slow_broker_does_not_delay_the_lines_and_keeps_its_connection) {
  World world(settings_of({"a out 1"}));
  world.settle();
  FakeBroker& remote = world.brokers[Side::remote];
  remote.greets = [](const codec::Connect&) { return std::string(); };
  world.reload(settings_of({"b out 1"}));
  world.pass(Bridge::kCollectMs + 500);
  BOOST_TEST((has_filter(world, "b") && !has_filter(world, "a")));
  remote.greets = nullptr;
  std::string connect;
  codec::encode(*remote.hello, codec::Version::v5, connect);
  remote.take(connect);
  world.pass(1000);
  BOOST_TEST(world.bridge().is_up());
  BOOST_TEST(remote.connections == 2U);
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
