#include "gossip/open_calls.h"

#include <boost/test/unit_test.hpp>
#include <vector>

namespace skald::gossip::open_calls_test {
namespace {

BOOST_AUTO_TEST_SUITE(open_calls)

BOOST_AUTO_TEST_CASE(returns_come_in_any_order_and_their_finishes_wait_for_a_packet) {
  OpenCalls calls;
  const QuestionId first = calls.call({.bytes = 10}, 1), second = calls.call({.bytes = 20}, 2);
  BOOST_TEST(calls.returned(second).value().bytes == 20U);
  BOOST_TEST(!calls.returned(second));
  BOOST_TEST(calls.oldest_us() == 1U);
  BOOST_TEST(calls.returned(first).value().bytes == 10U);
  BOOST_TEST(!calls.has_under_way());
  BOOST_TEST(calls.take_answers(false, true).finishes.empty());
  BOOST_TEST(calls.take_answers(true, false).finishes == (std::vector{second, first}));
}

BOOST_AUTO_TEST_CASE(calls_under_way_are_limited) {
  OpenCalls calls;
  QuestionId last = 0;
  for (std::size_t made = 0; made < OpenCalls::kUnderWayMax; ++made) {
    BOOST_TEST(!calls.is_full());
    last = calls.call({}, 0);
  }
  BOOST_TEST(calls.is_full());
  calls.returned(last);
  BOOST_TEST(!calls.is_full());
}

BOOST_AUTO_TEST_CASE(a_return_waits_for_the_tick_unless_the_caller_is_short_of_room) {
  OpenCalls calls;
  BOOST_TEST(!calls.called(0, 100, false));
  BOOST_TEST(calls.take_answers(true, false).returns.empty());
  BOOST_TEST(calls.take_answers(false, true).returns.size() == 1U);
  BOOST_TEST(calls.called(0, 100, true));
  BOOST_TEST(calls.called(1, OpenCalls::kUnansweredBytes, false));
  calls.take_answers(false, true);
  for (QuestionId id = 0; id < OpenCalls::kUnansweredCalls; ++id)
    BOOST_TEST(!calls.called(id, 100, false));
  BOOST_TEST(calls.called(OpenCalls::kUnansweredCalls, 100, false));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::gossip::open_calls_test
