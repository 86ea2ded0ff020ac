#include "mqtt/dispatch/back_pressure.h"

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

}  // namespace
}  // namespace skald::dispatch::back_pressure_test
