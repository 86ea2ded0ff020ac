// Persistent sessions as receivers, case by case: which inboxes get what, who waits for them, and
// what becomes of it when one refuses. With them the memory of what was fed.
#include <boost/test/unit_test.hpp>
#include <set>

#include "tests/dispatch/core.h"

namespace skald::dispatch {
namespace {

using codec::QoS;
using session::testing::Lines;

constexpr QoS kQoS0 = QoS::at_most_once;
constexpr QoS kQoS1 = QoS::at_least_once;
constexpr QoS kQoS2 = QoS::exactly_once;

std::string text_of(const InboxTarget& target) {
  std::string text = std::string(target.client_id) + " r" + std::to_string(target.route) + " q" +
                     std::to_string(static_cast<int>(target.qos));
  if (target.retain) text += " retain";
  for (const std::uint32_t id : target.subscription_ids) text += " #" + std::to_string(id);
  if (target.shared != nullptr) text += " of " + target.shared->group->group;
  return text;
}

Lines texts(const std::vector<InboxDelivery>& deliveries) {
  Lines lines;
  for (const InboxDelivery& delivery : deliveries) {
    delivery.for_each([&lines](const InboxTarget& target) { lines.push_back(text_of(target)); });
  }
  return lines;
}

struct World {
  void add_member(const std::string& name, bool online, QoS qos = kQoS1) {
    dist::InboxMember member{{name, 1, qos}, online ? testing::kLivenessEpoch : LivenessEpoch{}, 1};
    member.inbox.subscription_id = 4;
    core.add_route("a", dist::GroupReceiver{"g", member});
  }
  PublishResult publish(const std::string& topic, QoS qos, bool retain = false,
                        mqtt::Publisher publisher = {testing::kLivenessEpoch, 1}) {
    mqtt::PublicationView publication;
    publication.tenant = "t";
    publication.topic = topic;
    publication.info.qos = qos;
    publication.info.retain = retain;
    publication.info.publisher = publisher;
    dispatch.new_burst();
    const PublishResult result = dispatch.publish(publication, nullptr, testing::kNowMs);
    take();
    return result;
  }
  void take() {
    last = dispatch.take_inserts();
    inserts = texts(last);
    unlogged = texts(dispatch.take_unlogged());
  }
  /// The inbox of the last publish has refused it.
  PublishResult refuse(bool online = false) {
    SharedInbox refused;
    last.at(0).for_each([&](const InboxTarget& target) { refused = *target.shared; });
    const PublishResult result = dispatch.redispatch(
        last.at(0).publication, refused,
        online ? share::Standing::stalled : share::Standing::excluded, testing::kNowMs);
    take();
    return result;
  }

  testing::Core core;
  Dispatch& dispatch = core.dispatch();
  Lines inserts, unlogged;  // of the last publish() or refuse()
  std::vector<InboxDelivery> last;
};

BOOST_AUTO_TEST_SUITE(inboxes)

BOOST_AUTO_TEST_CASE(who_gets_what) {
  World world;
  world.core.add_route("a/b", dist::InboxReceiver{"c", 5, kQoS2, false, false, 7});
  world.core.add_route("a/+", dist::InboxReceiver{"c", 3, kQoS1, true, false, 0});
  world.core.add_route("#", dist::InboxReceiver{"d", 9, kQoS0, false, false, 8});
  PublishResult result = world.publish("a/b", kQoS2, true);
  BOOST_TEST(result.matched);
  BOOST_TEST(result.pending);
  BOOST_TEST(world.inserts == Lines{"c r5 q2 retain #7"});
  BOOST_TEST(world.unlogged == Lines{"d r9 q0 #8"});
  result = world.publish("a/c", kQoS2);
  BOOST_TEST(result.pending);
  BOOST_TEST(world.inserts == Lines{"c r3 q1"});
  result = world.publish("a/b", kQoS0);
  BOOST_TEST(result.matched);
  BOOST_TEST(!result.pending);
  BOOST_TEST(world.inserts.empty());
  BOOST_TEST(world.unlogged == (Lines{"c r5 q0 #7", "d r9 q0 #8"}));
  result = world.publish("x", kQoS1);
  BOOST_TEST(!result.pending);
  BOOST_TEST(world.unlogged == Lines{"d r9 q0 #8"});
  BOOST_TEST(!world.publish("$x", kQoS1).matched);
}

/// A message that a persistent session may not read takes no place in its queue, and goes to
/// another member of its group.
BOOST_AUTO_TEST_CASE(rights_of_sessions_that_may_be_away) {
  struct Rights final : InboxRights {
    bool may_receive(std::string_view tenant, std::string_view user, std::string_view client_id,
                     std::string_view topic) override {
      return tenant == "t" && (user == "worker" || topic == "public") && !client_id.empty();
    }
  } rights;
  World world;
  for (const char* user : {"worker", "guest"}) {
    dist::InboxReceiver inbox{std::string("of ") + user, 1, kQoS1};
    inbox.user = user;
    world.core.add_route("#", inbox);
    world.core.add_route(
        "#", dist::GroupReceiver{"g", dist::InboxMember{inbox, testing::kLivenessEpoch, 1}});
  }
  const auto of_guest = [&world](const std::string& topic) {
    int count = 0;
    for (int i = 0; i < 2; ++i) {
      world.publish(topic, kQoS1);
      for (const std::string& line : world.inserts) count += line.starts_with("of guest") ? 1 : 0;
      BOOST_TEST(world.inserts.size() == (topic == "secret" && count == 0 ? 2U : 3U));
    }
    return count;
  };
  BOOST_TEST(of_guest("secret") == 3);  // its own twice, and its turn in the group
  world.dispatch.judge_inboxes(&rights);
  BOOST_TEST(of_guest("secret") == 0);
  BOOST_TEST(of_guest("public") == 3);
  world.dispatch.judge_inboxes(nullptr);
  BOOST_TEST(of_guest("secret") == 3);
}

BOOST_AUTO_TEST_CASE(no_local) {
  World world;
  world.core.add_route("a", dist::InboxReceiver{"c", 5, kQoS2, false, true, 7});
  world.core.add_route("b", dist::InboxReceiver{"c", 5, kQoS2, false, true, 7});
  world.core.add_route("#", dist::InboxReceiver{"d", 5, kQoS1, false, true, 0});
  world.core.add_route("b", dist::InboxReceiver{"d", 6, kQoS0, false, false, 2});
  const auto c = mqtt::persistent_publisher("t", "c", 5);
  const auto d = mqtt::persistent_publisher("t", "d", 1);
  world.publish("a", kQoS2, false, c);
  BOOST_TEST(world.inserts == Lines{"d r5 q1"});
  world.publish("a", kQoS2, false, d);
  BOOST_TEST(world.inserts == Lines{"c r5 q2 #7"});
  // Another subscription of its own without No Local: that one counts, with its own marks.
  BOOST_TEST(world.publish("b", kQoS2, false, d).pending);
  BOOST_TEST(world.inserts == Lines{"c r5 q2 #7"});
  BOOST_TEST(world.unlogged == Lines{"d r6 q0 #2"});
  world.publish("b", kQoS2, false, mqtt::persistent_publisher("u", "d", 1));
  BOOST_TEST(world.inserts == (Lines{"c r5 q2 #7", "d r6 q1 #2"}));
  // Nobody else there: a subscription matches, but nobody waits.
  const PublishResult result = world.publish("z", kQoS2, false, d);
  BOOST_TEST(result.matched);
  BOOST_TEST(!result.pending);
  BOOST_TEST(world.unlogged.empty());
}

BOOST_AUTO_TEST_CASE(lists_outlive_routes_and_cache) {
  World world;
  world.core.add_route(
      "a", dist::InboxReceiver{"some client with a long name", 5, kQoS1, false, false, 7});
  world.publish("a", kQoS1);
  world.core.change_route(
      dist::RouteChange::Kind::remove,
      {"t", "a", dist::InboxReceiver{"some client with a long name", 5, kQoS1}});
  const std::vector<InboxDelivery> kept = std::move(world.last);
  for (int i = 0; i < 20; ++i) world.publish("b" + std::to_string(i), kQoS1);
  BOOST_TEST(!world.publish("a", kQoS1).matched);
  BOOST_TEST(texts(kept) == Lines{"some client with a long name r5 q1 #7"});
}

BOOST_AUTO_TEST_CASE(members_of_groups) {
  World world;
  world.add_member("off", false);
  world.publish("a", kQoS2);
  BOOST_TEST(world.inserts == Lines{"off r1 q1 #4 of g"});
  world.add_member("one", true);
  world.add_member("two", true, kQoS0);
  std::map<std::string, int> chosen;
  for (int i = 0; i < 10; ++i) {
    const PublishResult result = world.publish("a", kQoS1);
    BOOST_TEST(result.pending == !world.inserts.empty());
    for (const std::string& text : world.inserts) ++chosen[text];
    for (const std::string& text : world.unlogged) ++chosen[text];
  }
  const std::map<std::string, int> want{{"one r1 q1 #4 of g", 5}, {"two r1 q0 #4 of g", 5}};
  BOOST_TEST((chosen == want));
  // Refused: another one, that is not offline unless there is no other.
  while (world.inserts != Lines{"one r1 q1 #4 of g"}) world.publish("a", kQoS1);
  PublishResult result = world.refuse();
  BOOST_TEST(result.matched);
  BOOST_TEST(!result.pending);
  BOOST_TEST(world.unlogged == Lines{"two r1 q0 #4 of g"});
  for (const char* name : {"one", "two"}) {
    const dist::InboxMember member{{name, 1, kQoS1}, {}, 1};
    world.core.change_route(dist::RouteChange::Kind::remove,
                            {"t", "a", dist::GroupReceiver{"g", member}});
  }
  BOOST_TEST(world.publish("a", kQoS1).pending);
  result = world.refuse();
  BOOST_TEST(!result.matched);
  BOOST_TEST(world.inserts.empty());
}

/// Full, but its session is connected: rather this one again than a member that is away.
BOOST_AUTO_TEST_CASE(refused_by_the_inbox_of_a_connected_session) {
  for (const bool online : {false, true}) {
    World world;
    world.add_member("here", true);
    world.add_member("away", false);
    world.publish("a", kQoS1);
    BOOST_TEST(world.inserts == Lines{"here r1 q1 #4 of g"});
    BOOST_TEST(world.refuse(online).pending);
    BOOST_TEST(world.inserts == Lines{online ? "here r1 q1 #4 of g" : "away r1 q1 #4 of g"});
  }
}

/// It does not go round for ever.
BOOST_AUTO_TEST_CASE(refused_by_all_inboxes) {
  World world;
  world.add_member("one", true);
  world.add_member("two", true);
  world.publish("a", kQoS1);
  int refusals = 0;
  while (!world.last.empty() && ++refusals < 100) world.refuse();
  BOOST_TEST(refusals < 100);
  BOOST_TEST(refusals > 1);
  BOOST_TEST(world.dispatch.counters().shared_undeliverable == 1U);
}

BOOST_FIXTURE_TEST_CASE(in_an_overloaded_group_messages_wait_for_the_first_members, World) {
  constexpr int kMembers = 20;
  for (int i = 0; i < kMembers; ++i) add_member("m" + std::to_string(i), true);
  std::set<std::string> fourth_tries;
  for (int message = 0; message < 2 * kMembers; ++message) {
    publish("a", kQoS1);
    std::set<std::string> tried = {inserts.at(0)};
    for (int refusals = 1; refusals < kMembers; ++refusals) {
      BOOST_REQUIRE(refuse(true).pending);
      BOOST_TEST(tried.insert(inserts.at(0)).second);  // each once, before any twice
      if (refusals == 3) fourth_tries.insert(inserts.at(0));
    }
  }
  BOOST_TEST(fourth_tries.size() <= 4U);  // the first one that has not refused yet
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::dispatch
