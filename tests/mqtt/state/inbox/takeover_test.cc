// Tests what a new connection inherits from earlier connections and sessions with the same client
// id.
#include <boost/test/unit_test.hpp>

#include "tests/mqtt/state/inbox/harness.h"

namespace skald::inbox::takeover_test {
namespace {

using Why = Detach::Why;

Attach yielding(Attach one) {
  one.yields = true;
  return one;
}

BOOST_AUTO_TEST_SUITE(takeover)

/// A session with an expiry interval of 0 ends when its connection closes, even in a takeover [MQTT
/// 5.0 3.1.2.11.2].
BOOST_AUTO_TEST_CASE(a_session_without_expiry_ends_with_its_connection) {
  for (const bool taken_over : {true, false}) {
    Range range;
    range(detach(range(attach(600, 1)).incarnation));
    const OperationResult resumed = range(attach(0, 2));
    BOOST_TEST(resumed.session_present);
    range(Subscribe{kName, resumed.incarnation, "a", {}, 0});
    if (!taken_over) range(detach(resumed.incarnation));
    BOOST_TEST(!range(attach(60, 3)).session_present);
    BOOST_TEST(range.machine.session_state(kName)->subscriptions.empty());
    BOOST_TEST(range.usage().sessions == 1U);
  }
}

/// A "yielding" Attach lets the current connection close normally, and then retries. So a
/// DISCONNECT that is still in flight takes effect: it discards the will, and may end the session.
BOOST_AUTO_TEST_CASE(a_connection_that_yields_asks_again) {
  struct {
    Why why;
    std::optional<std::uint32_t> expiry_s;
    const char* will;
    bool present;
  } const cases[] = {
      {Why::clean, {}, "", true},
      {Why::clean, 0, "", false},
      {Why::broken, {}, "w", true},
  };
  for (const auto& one : cases) {
    Range range;
    Attach first = attach(60, 1);
    first.will = will("w");
    const Incarnation old = range(first).incarnation;
    for (int i = 0; i < 2; ++i) {
      const OperationResult refused = range(yielding(attach(60, 2)));
      BOOST_TEST((refused.result == Result::occupied));
      BOOST_TEST((refused.previous == owner(1, 1)));
      BOOST_TEST(range.last.writes.empty());
      BOOST_REQUIRE_EQUAL(range.effects<Evict>().size(), 1);
      BOOST_TEST((range.effects<Evict>()[0].to == owner(1, 2)));
    }
    Detach leaves = detach(old, one.why);
    leaves.expiry_s = one.expiry_s;
    range(leaves);
    BOOST_TEST(range.wills() == one.will);
    const OperationResult entered = range(yielding(attach(60, 2)));
    BOOST_TEST((entered.result == Result::done));
    BOOST_TEST(entered.session_present == one.present);
    // The same connection asks again.
    BOOST_TEST((range(yielding(attach(60, 2))).result == Result::done));
  }
}

BOOST_AUTO_TEST_CASE(a_connection_that_is_refused_evicts_nobody) {
  Range range;
  Attach first = attach(60, 1);
  first.user = "me";
  range(first);
  BOOST_TEST((range.result(yielding(attach(60, 2))) == Result::foreign));
  BOOST_TEST(range.effects<Evict>().empty());
}

/// An Attach must report if wills or route removals of earlier connections are still pending. This
/// also holds after the session has ended, and after a rebuild from the records.
BOOST_AUTO_TEST_CASE(what_is_still_carried_out_is_told) {
  for (const bool is_rebuilt : {false, true}) {
    Range range;
    Attach first = attach(60, 1);
    first.will = will("w");
    const Incarnation old = range(first).incarnation;
    range(Subscribe{kName, old, "a", {}, 0});
    Detach ends = detach(old);
    ends.expiry_s = 0;
    range(ends);
    const std::uint64_t published = range.effects<PublishWill>().at(0).intent;
    const std::uint64_t removed = range.effects<RemoveRoutes>().at(0).intent;
    if (is_rebuilt) BOOST_REQUIRE(rebuild(range.machine, {}, range.records).ok());
    BOOST_TEST(range(attach(60, 2)).unsettled);
    range(OutboxDone{{published}});
    BOOST_TEST(range.effects<Settled>().empty());
    range(OutboxDone{{removed, removed}});
    BOOST_REQUIRE_EQUAL(range.effects<Settled>().size(), 1);
    BOOST_TEST((range.effects<Settled>()[0].owner == owner(1, 2)));
    BOOST_TEST(!range(attach(60, 3)).unsettled);
  }
}

/// A forced eviction stays recorded until the old connection is closed, because the eviction
/// message may be lost, or the leader that sent it may die.
BOOST_AUTO_TEST_CASE(an_eviction_by_force_stands_until_the_connection_is_closed) {
  for (const bool is_rebuilt : {false, true}) {
    Range range;
    range(attach(60, 1));
    BOOST_TEST(!range(attach(60, 2)).unsettled);  // nobody waits for the eviction
    const std::uint64_t intent = range.effects<Evict>().at(0).intent;
    if (is_rebuilt) BOOST_REQUIRE(rebuild(range.machine, {}, range.records).ok());
    const std::vector<Evict> open = range.machine.evictions();
    BOOST_REQUIRE_EQUAL(open.size(), 1);
    BOOST_TEST((open[0].owner == owner(1, 1)));
    BOOST_TEST((open[0].to == owner(1, 2)));
    BOOST_TEST(open[0].intent == intent);
    const std::size_t records = range.records.size();
    range(OutboxDone{{intent}});
    BOOST_TEST(range.machine.evictions().empty());
    BOOST_TEST(range.records.size() == records - 1);
  }
}

/// The delayed will is due, but the client reconnects before the leader's next Tick has published
/// it.
BOOST_AUTO_TEST_CASE(what_is_due_happens_before_the_client_is_back) {
  Range range;
  Attach first = attach(60, 1);
  first.will = will("w", 20);
  range(detach(range(first).incarnation));
  range.stamp_us += 21 * kSecond;
  BOOST_TEST(range(attach(60, 2)).session_present);
  BOOST_TEST(range.wills() == "w");
  range(detach(range(attach(60, 3)).incarnation));
  range.stamp_us += 61 * kSecond;
  BOOST_TEST(!range(attach(60, 4)).session_present);
  range(detach(range(attach(60, 5)).incarnation));
  range.stamp_us += 61 * kSecond;
  BOOST_TEST((range.insert(kName, "too late") == Result::no_inbox));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::inbox::takeover_test
