// The races and rebuilds of forgotten sessions. tests/scripts/kept/ has what users see.
#include <boost/test/unit_test.hpp>

#include "tests/mqtt/state/inbox/harness.h"

namespace skald::inbox {
namespace {

constexpr std::uint64_t kDayS = 86'400;

/// A range with one offline session that has a subscription and two messages.
struct Absent : Range {
  explicit Absent(std::uint32_t expiry_s = kNeverExpires) {
    me = (*this)(attach(expiry_s)).incarnation;
    (*this)(Subscribe{kName, me, "a/#", {}, 0});
    (*this)(Subscribe{kName, me, "$share/g/b", {}, 0});
    insert(kName, "1");
    insert(kName, "2");
    (*this)(detach(me));
  }
  const Inbox& inbox() const { return *machine.session(kName)->inbox; }

  Incarnation me = 0;
};

BOOST_AUTO_TEST_SUITE(backlogs)

BOOST_AUTO_TEST_CASE(a_cut_off_takes_only_the_plain_subscriptions) {
  Absent range;
  range.wait(kDayS);
  range(CutOff{kName});
  const auto removals = range.effects<RemoveRoutes>();
  BOOST_REQUIRE_EQUAL(removals.size(), 1U);
  BOOST_REQUIRE_EQUAL(removals[0].routes.size(), 1U);
  BOOST_TEST(removals[0].routes[0].filter == "a/#");
  BOOST_TEST(range.usage().subscriptions == 1U);
  // This one was admitted before its loop has lost the route.
  BOOST_CHECK(range.insert(kName, "3") == Result::done);
  range(EndIdle{kName});
  BOOST_TEST(range.queue(kName) == "1 2 3");

  StateMachine rebuilt;
  BOOST_REQUIRE(rebuild(rebuilt, {}, range.records).ok());
  BOOST_TEST(rebuilt.take_large().contains(inbox_prefix(kName)));
  BOOST_TEST(rebuilt.session(kName)->inbox->idle.is_cut_off);
}

BOOST_AUTO_TEST_CASE(an_ack_that_crosses_the_cut_off_wins) {
  Absent range;
  range.wait(2 * kDayS);
  range(Finish{kName, range.me, {1}});
  range(CutOff{kName});
  BOOST_TEST(!range.inbox().idle.is_cut_off);
  BOOST_TEST(range.usage().subscriptions == 2U);
}

BOOST_AUTO_TEST_CASE(a_client_that_crosses_the_last_resort_keeps_its_session) {
  Absent range(kUsualExpiryS);
  range.wait(kUsualExpiryS + 1);
  BOOST_TEST(range.machine.table().has_overdue());
  StateMachine rebuilt;
  BOOST_REQUIRE(rebuild(rebuilt, {}, range.records).ok());
  BOOST_TEST(rebuilt.table().has_overdue());

  BOOST_TEST(range(attach(kUsualExpiryS, 2)).session_present);
  BOOST_TEST(!range.machine.table().has_overdue());
  range(EndIdle{kName});
  BOOST_TEST(range.queue(kName) == "1 2");
}

BOOST_AUTO_TEST_CASE(below_level_5_the_usual_expiry_spares_nothing) {
  Absent range(kUsualExpiryS);
  const std::uint64_t later_us = range.stamp_us + (kUsualExpiryS + 1) * kSecond;
  range.machine.apply({.stamp_us = later_us, .level = 4, .channel = {}}, {{}, {Tick{}}});
  BOOST_TEST(range.machine.session(kName) == nullptr);
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::inbox
