// Tests shared groups in the inbox state machine: handing QoS 2 messages from a group's queue to a
// member's session, removing members, and hosting the range's queues. tests/mqtt/state/queue tests
// the queues themselves.
#include <boost/test/unit_test.hpp>

#include "mqtt/state/queue/block.h"
#include "mqtt/state/queue/codec.h"
#include "mqtt/state/queue/names.h"
#include "tests/mqtt/state/inbox/harness.h"

namespace skald::inbox::groups_test {
namespace {

const std::string kGroup = "$share/g/a/+";

/// A fixture with a group member whose persistent session has room for one queued message.
struct Joined {
  Joined() {
    Attach small = attach(60);
    small.quota.max_messages = 1;
    me = range(small).incarnation;
    route = subscribe();
  }
  Incarnation subscribe() {
    return range(Subscribe{kName, me, kGroup, {.qos = codec::QoS::exactly_once}, 42}).incarnation;
  }
  OperationResult hand_over(std::uint64_t claim, std::uint64_t done_below = 0) {
    return range(HandOver{kName,
                          kGroup,
                          route,
                          {epoch(1), 1},
                          claim,
                          done_below,
                          publication(std::to_string(claim))});
  }
  void restart() { BOOST_REQUIRE(rebuild(range.machine, {}, range.records).ok()); }

  Range range;
  Incarnation me = 0;
  Incarnation route = 0;
};

BOOST_FIXTURE_TEST_SUITE(groups, Joined)

BOOST_AUTO_TEST_CASE(a_claim_is_handed_over_once) {
  BOOST_TEST(hand_over(5).incarnation == 1U);
  const Deliver told = range.effects<Deliver>().at(0);
  BOOST_CHECK(told.qos == codec::QoS::exactly_once && told.subscription_ids.at(0) == 42);
  range(Finish{kName, me, {1}});
  BOOST_TEST(hand_over(7, 6).incarnation == 2U);
  restart();
  for (const std::uint64_t claim : {5U, 7U}) {
    const OperationResult again = hand_over(claim);
    BOOST_CHECK(again.result == Result::done && again.incarnation == 0);
  }
  hand_over(6);
  BOOST_TEST(range.queue(kName) == "7 6");
}

BOOST_AUTO_TEST_CASE(claims_need_no_room_and_take_none) {
  hand_over(1);
  restart();
  range.insert(kName, "own");
  BOOST_CHECK(range.insert(kName, "more") == Result::full);
  hand_over(2);
  BOOST_TEST(range.queue(kName) == "1 own 2");
}

/// When a HandOver answers `absent`, the queue gives the message to another member. So that answer
/// is allowed only if the message never reached the session.
BOOST_AUTO_TEST_CASE(a_claim_is_absent_only_if_it_has_never_landed) {
  hand_over(1);
  subscribe();
  BOOST_CHECK(hand_over(1).result == Result::done && hand_over(2).result == Result::absent);
  range(Unsubscribe{kName, me, kGroup});
  BOOST_CHECK(hand_over(1).result == Result::done && hand_over(2).result == Result::absent);
  range(detach(me));
  range.stamp_us += 61 * kSecond;
  BOOST_CHECK(hand_over(1).result == Result::no_inbox);
  me = range(attach(60, 2)).incarnation;
  subscribe();
  BOOST_CHECK(hand_over(1).result == Result::no_inbox);
  BOOST_TEST(range.queue(kName) == "");
}

BOOST_AUTO_TEST_CASE(unsubscribe_leaves_an_intent_to_resign) {
  BOOST_TEST(range(Unsubscribe{kName, me, kGroup}).incarnation == route);
  BOOST_TEST(range.effects<RemoveRoutes>().at(0).routes.at(0).filter == kGroup);
  restart();
  BOOST_TEST(range.machine.outbox_size() == 1U);
}

BOOST_AUTO_TEST_CASE(a_queue_shares_the_rebuild_the_epochs_and_the_outbox_of_its_range) {
  const Name name{"t", queue::inbox_of(kGroup)};
  queue::Answer joined;
  BOOST_REQUIRE(
      queue::decode(range(QueueCall{name, queue::Join{{epoch(2), 1}, {"m"}}}).answer, joined));
  queue::Append append{.route = joined.route.incarnation, .group_bytes = 1000};
  queue::add_message(append, mqtt::PublicationView::of(publication("job")));
  restart();
  range(QueueCall{name, append});
  BOOST_TEST(range.effects<queue::Claimed>().at(0).prefix == inbox_prefix(name));
  restart();
  range(EndEpoch{epoch(2)});
  const queue::Reroute ended = range.effects<queue::Reroute>().at(0);
  BOOST_TEST(ended.intent > joined.route.incarnation);
  restart();
  BOOST_TEST(range.machine.outbox_size() == 1U);
  range(OutboxDone{{ended.intent}});
  for (const auto& [key, value] : range.records) BOOST_TEST(!key.starts_with(ended.prefix));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::inbox::groups_test
