// Tests the plain values that a consumer is made of. groups_test.cc tests the whole.
#include <boost/test/unit_test.hpp>

#include "mqtt/broker/queues/ack_timer.h"
#include "mqtt/broker/queues/fetch_backoff.h"
#include "mqtt/broker/queues/hand_overs.h"
#include "mqtt/broker/queues/settlement.h"

namespace skald::broker::consumer_parts_test {
namespace {

using Fate = HandOvers::Fate;

BOOST_AUTO_TEST_SUITE(consumer_parts)

BOOST_AUTO_TEST_CASE(a_fate_may_overtake_the_answer_to_its_hand_over) {
  HandOvers hand_overs(0);
  hand_overs.begin(1, 100);
  hand_overs.begin(2, 100);
  BOOST_TEST(!hand_overs.take_left(6, Fate::expired));  // of another consumer
  BOOST_TEST(!hand_overs.take_left(7, Fate::rejected));
  BOOST_TEST(hand_overs.may_own(6));
  hand_overs.answered(100);
  BOOST_TEST((hand_overs.stored(1, 7) == Fate::rejected));
  BOOST_TEST(!hand_overs.may_own(6));
  BOOST_TEST((hand_overs.take_left(7, Fate::rejected) == 1U));
  BOOST_TEST(hand_overs.oldest() == 2U);
}

BOOST_AUTO_TEST_CASE(a_settlement_is_due_at_half_of_the_lower_limit) {
  Settlement settlement({});
  BOOST_TEST(!settlement.set_credit(8, true));
  BOOST_TEST(!settlement.set_credit(8, false));
  settlement.add(1, queue::Outcome::passed);
  settlement.add(2, queue::Outcome::done);
  BOOST_TEST(!settlement.is_half_full(0));
  BOOST_TEST(settlement.is_half_full(4));
  BOOST_TEST(settlement.set_credit(4, false));
  const queue::Settle settle = settlement.take();
  BOOST_TEST(settle.runs.size() == 2U);
  BOOST_TEST(settle.credit == 4U);
  BOOST_TEST(settlement.empty());
  BOOST_TEST(settlement.has_passed());
}

BOOST_AUTO_TEST_CASE(the_pause_between_fetches_doubles_and_includes_the_delay) {
  constexpr mqtt::TimeMs kFirst = timing::kFetchClaimsAgainMs;
  FetchBackoff backoff;
  const auto fetches = [&](mqtt::TimeMs now_ms) {
    return backoff.try_fetch(now_ms, 1, [] { return mqtt::TimeMs{10}; });
  };
  BOOST_TEST(fetches(0));
  BOOST_TEST(!fetches(kFirst + 9));
  BOOST_TEST(fetches(kFirst + 10));
  BOOST_TEST(!fetches(3 * kFirst + 19));
  backoff.reset();
  BOOST_TEST(fetches(3 * kFirst + 19));
}

BOOST_AUTO_TEST_CASE(each_claim_gets_the_whole_ack_timeout) {
  AckTimer timer;
  const auto wait = [&](std::uint64_t claim, std::uint64_t ms) {
    for (std::uint64_t i = 0; i <= ms / TimingWheel::kTickMs; ++i) timer.tick(claim);
    return timer.has_expired(1);
  };
  BOOST_TEST(!wait(0, 2000));
  BOOST_TEST(!wait(1, 900));
  BOOST_TEST(!wait(2, 900));
  BOOST_TEST(wait(3, 1000));
  BOOST_TEST(!timer.has_expired(0));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::broker::consumer_parts_test
