// Tests that a new connection gets its CONNACK only after the previous connection has ended and its
// will has been handled.
#include "mqtt/state/inbox/arrival.h"

#include <boost/test/unit_test.hpp>

#include "mqtt/state/inbox/takeover_loop.h"
#include "tests/mqtt/state/inbox/harness.h"

namespace skald::inbox::arrival_test {
namespace {

using Next = Arrival::Next;

constexpr mqtt::TimeMs kNow = 1000;
constexpr mqtt::TimeMs kLate = kNow + Arrival::kTimeoutMs;

OperationResult done(bool unsettled = false) {
  return {.result = Result::done, .previous = std::nullopt, .unsettled = unsettled};
}

OperationResult occupied() { return {.result = Result::occupied, .previous = owner(1, 7)}; }

BOOST_AUTO_TEST_CASE(nobody_was_there) {
  Arrival arrival(kNow);
  BOOST_TEST(arrival.yields());
  BOOST_TEST((arrival.attached(done()) == Next::enter));
  BOOST_TEST(!arrival.displaces());
  BOOST_TEST((arrival.previous_gone() == Next::wait));
  BOOST_TEST((arrival.settled() == Next::wait));
  BOOST_TEST((arrival.tick(kLate) == Next::wait));
}

BOOST_AUTO_TEST_CASE(waits_for_the_connection_before_and_for_its_will) {
  Arrival arrival(kNow);
  for (int others = 0; others < 3; ++others) {  // three other connections win the session first
    BOOST_TEST((arrival.attached(occupied()) == Next::wait));
    BOOST_TEST((arrival.settled() == Next::wait));
    BOOST_TEST((arrival.tick(kLate - 1) == Next::wait));
    BOOST_TEST((arrival.previous_gone() == Next::attach));
    BOOST_TEST(arrival.yields());
  }
  BOOST_TEST(arrival.displaces());
  BOOST_TEST((arrival.attached(done(true)) == Next::wait));
  BOOST_TEST((arrival.previous_gone() == Next::wait));
  BOOST_TEST((arrival.settled() == Next::enter));
}

/// Two messages may arrive in either order, because they come from different threads: the answer to
/// the Attach, and the notice that the previous connection is gone.
BOOST_AUTO_TEST_CASE(what_is_waited_for_comes_before_the_answer) {
  Arrival arrival(kNow);
  BOOST_TEST((arrival.previous_gone() == Next::wait));
  BOOST_TEST((arrival.attached(occupied()) == Next::attach));
  BOOST_TEST((arrival.previous_gone() == Next::wait));  // wills may still be pending
  BOOST_TEST((arrival.attached(done(true)) == Next::wait));
  BOOST_TEST((arrival.settled() == Next::enter));
  Arrival other(kNow);
  BOOST_TEST((other.settled() == Next::wait));
  BOOST_TEST((other.attached(done(true)) == Next::enter));
}

BOOST_AUTO_TEST_CASE(takes_the_session_by_force_in_the_end) {
  Arrival arrival(kNow);
  BOOST_TEST((arrival.attached(occupied()) == Next::wait));
  BOOST_TEST((arrival.tick(kLate) == Next::attach));
  BOOST_TEST(!arrival.yields());
  BOOST_TEST((arrival.attached(done(true)) == Next::enter));
}

/// The new connection does not wait for an unresponsive node to close the previous connection. It
/// still waits for that connection's will before CONNACK.
BOOST_AUTO_TEST_CASE(does_not_wait_for_a_connection_of_a_node_that_does_nothing) {
  Arrival arrival(kNow);
  BOOST_TEST((arrival.attached(occupied()) == Next::wait));
  BOOST_TEST((arrival.previous_lapsed() == Next::attach));
  BOOST_TEST(!arrival.yields());
  BOOST_TEST((arrival.previous_lapsed() == Next::wait));
  BOOST_TEST((arrival.attached(done(true)) == Next::wait));
  BOOST_TEST((arrival.settled() == Next::enter));
  Arrival other(kNow);  // this time previous_lapsed() precedes the answer to the Attach
  BOOST_TEST((other.previous_lapsed() == Next::wait));
  BOOST_TEST((other.attached(occupied()) == Next::attach));
  BOOST_TEST(!other.yields());
}

BOOST_AUTO_TEST_CASE(does_not_wait_for_wills_for_ever) {
  Arrival arrival(kNow);
  BOOST_TEST((arrival.attached(done(true)) == Next::wait));
  BOOST_TEST((arrival.tick(kLate) == Next::enter));
  BOOST_TEST((arrival.settled() == Next::wait));
}

BOOST_AUTO_TEST_CASE(time_runs_out_while_an_answer_is_on_its_way) {
  Arrival arrival(kNow);
  BOOST_TEST((arrival.tick(kLate) == Next::wait));
  BOOST_TEST((arrival.attached(occupied()) == Next::attach));
  BOOST_TEST(!arrival.yields());
  BOOST_TEST((arrival.attached(done()) == Next::enter));
}

BOOST_AUTO_TEST_CASE(a_takeover_loop_is_told_once) {
  std::uint16_t takeovers = 0;
  int told = 0;
  for (int i = 0; i < 100'000; ++i) {
    takeovers = takeovers_in_a_row(takeovers);
    told += takeovers == kTakeoverLoopTakeovers ? 1 : 0;
  }
  BOOST_TEST(told == 1);
}

}  // namespace
}  // namespace skald::inbox::arrival_test
