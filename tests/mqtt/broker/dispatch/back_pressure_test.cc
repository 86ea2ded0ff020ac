#include "mqtt/broker/dispatch/back_pressure.h"

#include <boost/test/unit_test.hpp>
#include <deque>

namespace skald::dispatch::back_pressure_test {
namespace {

constexpr std::uint64_t kCredit = 1000;

struct Publishers {
  session::Session& add() { return sessions.emplace_back(workspace); }
  /// Uses up the publisher's credit, one unit per call of lend(), until it is blocked. Returns the
  /// number of units.
  std::uint64_t lend_until_it_waits(session::Session& publisher) {
    std::uint64_t lent = 0;
    for (; !publisher.publish_blocked(); ++lent) pressure.lend(publisher, 1);
    return lent;
  }

  session::Workspace workspace;
  std::deque<session::Session> sessions;
  BackPressure pressure{{.publisher_credit_bytes = kCredit}};
};

BOOST_FIXTURE_TEST_CASE(many_publishers_share_the_credits_of_their_loop, Publishers) {
  constexpr std::uint64_t kOfLoop = BackPressure::kCreditsOfLoop * kCredit;
  for (int i = 0; i < 100; ++i) pressure.lend(add(), 1);
  std::vector<std::uint64_t> lent;
  for (session::Session& one : sessions) lent.push_back(lend_until_it_waits(one));
  BOOST_TEST(lent.front() == kCredit);
  BOOST_TEST(lent.back() == kOfLoop / 100);
  for (session::Session& one : sessions) pressure.forget(one);
  for (int i = 0; i < 100; ++i) pressure.lend(add(), 1);
  BOOST_TEST(lend_until_it_waits(sessions.back()) == kCredit);
}

BOOST_FIXTURE_TEST_CASE(a_client_resumes_when_its_last_pause_is_destroyed, Publishers) {
  session::Session& client = add();
  PausePtr first = pressure.pause(client, PauseReason::queue_behind);
  PausePtr second = pressure.pause(client, PauseReason::authorization);
  PausePtr third = pressure.pause(client, PauseReason::channel_full);
  BOOST_CHECK(pressure.why_paused(client) == PauseReason::queue_behind);
  first.reset();
  third.reset();
  BOOST_CHECK(pressure.why_paused(client) == PauseReason::authorization);
  BOOST_TEST(!pressure.has_released());
  second.reset();
  BOOST_TEST(!client.publish_blocked());
  BOOST_CHECK(pressure.take_released() == std::vector{&client});
  BOOST_TEST(pressure.publishers_held() == 0U);
}

BOOST_FIXTURE_TEST_CASE(an_old_pause_does_not_resume_a_new_session_at_its_address, Publishers) {
  session::Session& client = add();
  PausePtr old = pressure.pause(client, PauseReason::queue_behind);
  pressure.forget(client);
  const PausePtr fresh = pressure.pause(client, PauseReason::authorization);
  old.reset();
  BOOST_CHECK(pressure.why_paused(client) == PauseReason::authorization);
}

BOOST_FIXTURE_TEST_CASE(a_detached_pause_does_not_touch_its_session, Publishers) {
  PausePtr pause = pressure.pause(add(), PauseReason::queue_behind);
  pressure.detach_pauses();
  pause.reset();
  BOOST_TEST(sessions.back().publish_blocked());
}

BOOST_FIXTURE_TEST_CASE(waits_for_credit_and_for_other_loops_have_reasons, Publishers) {
  session::Session& client = add();
  pressure.lend(client, 1);
  BOOST_CHECK(!pressure.why_paused(client));
  pressure.hear(client, {.bytes = 1, .news = Credit::News::delayed});
  BOOST_CHECK(pressure.why_paused(client) == PauseReason::subscriber_behind);
  pressure.hear(client, {.bytes = 1, .news = Credit::News::returned_late});
  BOOST_TEST(pressure.publishers_held() == 0U);
  lend_until_it_waits(client);
  BOOST_CHECK(pressure.why_paused(client) == PauseReason::no_credit);
}

}  // namespace
}  // namespace skald::dispatch::back_pressure_test
