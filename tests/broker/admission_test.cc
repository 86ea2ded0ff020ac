#include "mqtt/broker/sessions/admission.h"

#include <boost/test/unit_test.hpp>

namespace skald::broker {
namespace {

constexpr RangeId kRange{1};

/// The window is full, and the sessions 101, 102 and 103 wait.
struct Line {
  Line() {
    for (std::uint64_t i = 0; i < Admission::kWindow; ++i) admission.enter(kRange, i, 0, 0);
    for (const std::uint64_t session : {101U, 102U, 103U}) admission.enter(kRange, session, 10, 0);
  }
  std::uint64_t next_after_an_answer(mqtt::TimeMs now_ms) {
    BOOST_TEST(!admission.next(now_ms));
    admission.answered(kRange);
    return admission.next(now_ms).value_or(0);
  }
  Admission admission;
};

BOOST_FIXTURE_TEST_SUITE(admission_line, Line)

BOOST_AUTO_TEST_CASE(the_oldest_goes_first_unless_it_has_waited_for_long) {
  BOOST_TEST(next_after_an_answer(Admission::kLongMs - 1) == 101U);
  BOOST_TEST(next_after_an_answer(Admission::kLongMs) == 103U);
}

BOOST_AUTO_TEST_CASE(another_range_does_not_wait) {
  BOOST_TEST(admission.enter(RangeId{2}, 104, 10, 0));
}

BOOST_AUTO_TEST_CASE(who_gives_up_makes_room) {
  admission.enter(kRange, 104, Admission::kWaitingBytes, 0);
  BOOST_TEST(admission.is_full());
  for (const std::uint64_t session : {101U, 104U}) admission.withdraw(kRange, session);
  BOOST_TEST(!admission.is_full());
  BOOST_TEST(next_after_an_answer(0) == 102U);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::broker
