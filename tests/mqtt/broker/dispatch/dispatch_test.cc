// Tests dispatch to connected sessions: which clients get a message, how many copies, and with
// which flags.
#include <boost/test/unit_test.hpp>

#include "mqtt/broker/dispatch/stored_receivers.h"
#include "mqtt/state/dist/keys.h"
#include "tests/mqtt/broker/dispatch/core.h"

namespace skald::dispatch::dispatch_test {
namespace {

using codec::QoS;
using codec::Version;
using session::testing::Lines;
using testing::Core;
using testing::Receiver;

constexpr QoS kQoS0 = QoS::at_most_once;
constexpr QoS kQoS1 = QoS::at_least_once;
constexpr QoS kQoS2 = QoS::exactly_once;

BOOST_AUTO_TEST_SUITE(dispatch_core)

BOOST_AUTO_TEST_CASE(overlapping_subscriptions) {
  Core core;
  Receiver& sink = core.client();
  Receiver& old = core.client(0, Version::v311);
  for (Receiver* client : {&sink, &old}) {
    const bool v5 = client == &sink;
    core.subscribe(*client, "a/b", {.qos = kQoS0}, v5 ? 7 : 0);
    core.subscribe(*client, "a/+", {.qos = kQoS2}, v5 ? 5 : 0);
    core.subscribe(*client, "#", {.qos = kQoS1}, 0);
    core.subscribe(*client, "a/#", {.qos = kQoS1}, v5 ? 5 : 0);
  }
  core.publish(sink, "a/b", kQoS2);
  BOOST_TEST(sink.received() == Lines{"PUBLISH q2 #1 a/b=x ids=5,5,7"});
  BOOST_TEST(old.received() == Lines{"PUBLISH q2 #1 a/b=x"});
  core.publish(sink, "a/b/c", kQoS2);
  BOOST_TEST(sink.received() == Lines{"PUBLISH q1 #2 a/b/c=x ids=5"});
  core.publish(sink, "z", kQoS2);
  BOOST_TEST(sink.received() == Lines{"PUBLISH q1 #3 z=x"});
}

/// A resent QoS 2 publish must be deduplicated although its time stamp differs. This tests an edge
/// case: the first copy is stamped with the time at which its session attached, so
/// inbox::may_be_will() mistakes it for a will.
BOOST_AUTO_TEST_CASE(a_qos_2_publish_that_comes_again_later_is_known) {
  Core core(1, false);
  Receiver& sink = core.client();
  core.subscribe(sink, "a", {.qos = kQoS2});
  mqtt::PublicationInfo info{.publisher = mqtt::persistent_publisher("t", "p", 1),
                             .sequence = testing::kNowMs * 1000 << inbox::kIncarnationBits,
                             .qos = kQoS2};
  for (const mqtt::TimeMs now_ms : {testing::kNowMs, testing::kNowMs + 1000}) {
    info.stamp_ms = now_ms;
    const mqtt::PublicationRef copy = mqtt::Publication::make(info, "t", "a", "", "x");
    mqtt::PublicationView view = mqtt::PublicationView::of(copy);
    core.dispatch().new_burst();
    core.dispatch().publish(view, nullptr, now_ms);
  }
  BOOST_TEST(sink.received() == Lines{"PUBLISH q2 #1 a=x"});
}

BOOST_AUTO_TEST_CASE(no_local) {
  Core core;
  Receiver& self = core.client();
  Receiver& other = core.client();
  core.subscribe(self, "a", {.qos = kQoS1, .no_local = true}, 1);
  core.subscribe(other, "a", {.qos = kQoS1, .no_local = true});
  core.publish(self, "a");
  BOOST_TEST(self.received().empty());  // [MQTT-3.8.3-3]
  BOOST_TEST(other.received() == Lines{"PUBLISH q0 a=x"});
  // The publisher adds a second subscription without No Local. It now gets its own message, with
  // the options of that subscription.
  core.subscribe(self, "+", {.qos = kQoS0, .retain_as_published = true}, 2);
  core.publish(self, "a", kQoS1, true);
  BOOST_TEST(self.received() == Lines{"PUBLISH q0 a=x retain ids=2"});
  core.publish(other, "a", kQoS1);
  BOOST_TEST(self.received() == Lines{"PUBLISH q1 #1 a=x ids=1,2"});
}

BOOST_AUTO_TEST_CASE(retain_as_published) {
  Core core;
  Receiver& plain = core.client();
  Receiver& keeps = core.client();
  core.subscribe(plain, "a", {});
  core.subscribe(keeps, "a", {.retain_as_published = true});
  core.subscribe(keeps, "b", {});
  core.publish(plain, "a", kQoS0, true);
  core.publish(plain, "a", kQoS0, false);
  core.publish(plain, "b", kQoS0, true);
  BOOST_TEST(plain.received() == (Lines{"PUBLISH q0 a=x", "PUBLISH q0 a=x"}));
  BOOST_TEST(keeps.received() ==
             (Lines{"PUBLISH q0 a=x retain", "PUBLISH q0 a=x", "PUBLISH q0 b=x"}));
}

/// The loops share one table of receivers, so a subscription takes effect without any message
/// between loops or to the dist range.
BOOST_AUTO_TEST_CASE(a_subscription_counts_on_all_loops_at_once) {
  Core core(3);
  Receiver& sink = core.client(1);
  Receiver& second = core.client(2);
  Receiver& publisher = core.client(0);
  const auto reached = [&] {
    core.dispatch_only(publisher, "a", kQoS0);
    return core.dispatch(0).counters().to_other_loops;
  };
  BOOST_TEST(reached() == 0U);
  core.subscribe(sink, "+", {});
  BOOST_TEST(reached() == 1U);
  core.subscribe(second, "+", {});
  BOOST_TEST(reached() == 3U);
  core.unsubscribe(sink, "+");
  BOOST_TEST(reached() == 4U);
  core.hand_over();
  // The subscriber was gone before the first message reached its loop.
  BOOST_TEST(sink.received().empty());
  BOOST_TEST(second.received().size() == 2U);
}

BOOST_AUTO_TEST_CASE(a_publication_without_receivers_says_so) {
  Core core(2);
  Receiver& client = core.client();
  core.subscribe(core.client(1), "far", {});
  core.subscribe(client, "$share/g/shared", {});
  BOOST_TEST(core.publish(client, "far").matched);
  BOOST_TEST(core.publish(client, "shared").matched);
  BOOST_TEST(!core.publish(client, "none").matched);
  mqtt::PublicationView publication;
  publication.tenant = "u";  // another tenant's publish must not match
  publication.topic = "far";
  BOOST_TEST(!core.dispatch().publish(publication, nullptr, testing::kNowMs).matched);
}

/// Limits the fan-out to one group and `left` receivers, and counts the lost deliveries.
struct Narrow final : FanOutLimits {
  FanOut fan_out_of(std::string_view) const override { return {.max_groups = 1, .rated = true}; }
  bool may_hand_out(const mqtt::PublicationView&, std::size_t receivers) override {
    if (receivers > left) {
      lost += receivers;
      return false;
    }
    left -= receivers;
    return true;
  }
  void left_out(std::string_view, std::size_t groups) override { groups_lost += groups; }

  std::size_t left = 0;
  std::size_t lost = 0;
  std::size_t groups_lost = 0;
};

BOOST_AUTO_TEST_CASE(limits_of_fan_out) {
  Core core(2);
  Receiver& source = core.client();
  std::vector<Receiver*> clients;
  for (const char* filter : {"t", "$share/g/t", "$share/f/t", "+"}) {
    clients.push_back(&core.client(static_cast<std::uint16_t>(clients.size() % 2)));
    core.subscribe(*clients.back(), filter, {.qos = kQoS1});
  }
  using Counts = std::vector<std::size_t>;
  const auto publish_counts = [&] {
    core.publish(source, "t");
    Counts counts;
    for (Receiver* client : clients) counts.push_back(client->received().size());
    return counts;
  };
  const auto limit = [&core](FanOutLimits* limits) {
    for (const std::uint16_t loop : {std::uint16_t{0}, std::uint16_t{1}}) {
      core.dispatch(loop).limit_fan_out(limits);
    }
  };
  BOOST_TEST(publish_counts() == (Counts{1, 1, 1, 1}));
  Narrow narrow;
  narrow.left = 3;
  limit(&narrow);
  BOOST_TEST(publish_counts() == (Counts{1, 0, 1, 1}));  // group f wins, as it sorts first
  BOOST_TEST(narrow.groups_lost == 1U);
  BOOST_TEST(narrow.lost == 0U);
  BOOST_TEST(publish_counts() == (Counts{0, 0, 0, 0}));
  BOOST_TEST(narrow.groups_lost == 2U);
  BOOST_TEST(narrow.lost == 3U);
  narrow.left = 1;
  BOOST_TEST(publish_counts() == (Counts{1, 0, 0, 0}));
  limit(nullptr);
  BOOST_TEST(publish_counts() == (Counts{1, 1, 1, 1}));
}

void put(dist::RouteTable& table, const dist::Route& route) {
  table.put(route, dist::route_key(route));
}

BOOST_AUTO_TEST_CASE(a_new_table_with_the_same_versions_outdates_cached_matches) {
  NodeReceivers receivers;
  session::Workspace workspace;
  Dispatch dispatch({}, workspace, receivers);
  for (const std::string filter : {"a", "b"}) {
    dist::RouteTable table(0, 0, NodeId{1});
    put(table, {"t", filter, dist::InboxReceiver{"c", 0, codec::QoS::at_least_once}});
    take_routes(table, receivers);
    dispatch.new_burst();
    BOOST_TEST(is_stored(dispatch.match("t", "a"), codec::QoS::at_least_once) == (filter == "a"));
  }
}

/// A replica that has fallen behind gets a Raft snapshot, and builds a new route table from it.
/// Routes missing from that table must disappear, although no removal was applied.
BOOST_AUTO_TEST_CASE(a_new_table_takes_away_the_routes_that_it_lacks) {
  constexpr NodeId kHere{1};
  const dist::NodeReceiver there{LivenessEpoch{NodeId{2}, EpochNumber{5}}};
  NodeReceivers receivers;
  dist::RouteTable before(0, 0, kHere);
  put(before, {"t", "gone", there});
  put(before, {"t", "stays", there});
  put(before, {"u", "gone", there});
  take_routes(before, receivers);
  dist::RouteTable now(0, 0, kHere);
  put(now, {"t", "stays", there});
  put(now, {"t", "new", there});
  take_routes(now, receivers);
  ReceiverTries seen;
  std::uint64_t version = 0;
  receivers.refresh(seen, version);
  BOOST_TEST(seen.size() == 2U);
  BOOST_TEST(
      (seen.routes.find("t", "stays") != nullptr && seen.routes.find("t", "new") != nullptr));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::dispatch::dispatch_test
