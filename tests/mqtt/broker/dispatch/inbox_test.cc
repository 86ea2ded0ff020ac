// Tests dispatch to persistent sessions: which inboxes get a message, and whether the publisher
// waits for them.
#include <boost/test/unit_test.hpp>

#include "tests/mqtt/broker/dispatch/core.h"

namespace skald::dispatch::inbox_test {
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
    last = std::exchange(dispatch.inserts(), {});
    inserts = texts(last);
    unlogged = texts(dispatch.take_unlogged());
  }

  testing::Core core;
  Dispatch& dispatch = core.dispatch();
  Lines inserts, unlogged;  // results of the last publish()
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

/// A message that a persistent session may not read is not queued for it.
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
  }
  const auto of_guest = [&world](const std::string& topic) {
    int count = 0;
    for (int i = 0; i < 2; ++i) {
      world.publish(topic, kQoS1);
      for (const std::string& line : world.inserts) count += line.starts_with("of guest") ? 1 : 0;
      BOOST_TEST(world.inserts.size() == (topic == "secret" && count == 0 ? 1U : 2U));
    }
    return count;
  };
  BOOST_TEST(of_guest("secret") == 2);
  world.dispatch.authorize_inboxes(&rights);
  BOOST_TEST(of_guest("secret") == 0);
  BOOST_TEST(of_guest("public") == 2);
  world.dispatch.authorize_inboxes(nullptr);
  BOOST_TEST(of_guest("secret") == 2);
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
  // The publisher has a second subscription without No Local. So it gets its own message, with the
  // options of that subscription.
  BOOST_TEST(world.publish("b", kQoS2, false, d).pending);
  BOOST_TEST(world.inserts == Lines{"c r5 q2 #7"});
  BOOST_TEST(world.unlogged == Lines{"d r6 q0 #2"});
  world.publish("b", kQoS2, false, mqtt::persistent_publisher("u", "d", 1));
  BOOST_TEST(world.inserts == (Lines{"c r5 q2 #7", "d r6 q1 #2"}));
  // Only the publisher's own No Local subscription matches. That counts as a match, but there is no
  // delivery to wait for.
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

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::dispatch::inbox_test
