// Tests how a session keeps its positions in streams.
#include <boost/test/unit_test.hpp>

#include "tests/mqtt/state/inbox/harness.h"

namespace skald::inbox::positions_test {
namespace {

const std::string kFilter = "$replay/s/earliest/a/#";

struct Subscribed {
  Subscribed() {
    me = range(attach(60)).incarnation;
    range(Subscribe{kName, me, kFilter, {}, 0});
  }
  Result advance(stream::Offset offset, const std::string& filter = kFilter) {
    return range.result(Advance{kName, me, filter, {7, {offset}}});
  }
  stream::Offset position() {
    BOOST_REQUIRE(rebuild(range.machine, {}, range.records).ok());
    return range.machine.session_state(kName)->positions.at(0).second.offsets.at(0);
  }

  Range range;
  Incarnation me = 0;
};

BOOST_FIXTURE_TEST_SUITE(positions, Subscribed)

BOOST_AUTO_TEST_CASE(a_position_needs_a_subscription_and_the_newest_connection) {
  BOOST_CHECK(advance(1, "$stream/other/#") == Result::absent);
  BOOST_CHECK(advance(2) == Result::done);
  range(attach(60, 2));
  BOOST_CHECK(advance(3) == Result::fenced);
  BOOST_TEST(position() == 2U);
}

BOOST_AUTO_TEST_CASE(it_outlasts_an_unsubscribe_counts_once_and_ends_with_the_session) {
  advance(1);
  BOOST_TEST(range.usage().subscriptions == 1U);
  range(Unsubscribe{kName, me, kFilter});
  BOOST_TEST(range.usage().subscriptions == 1U);
  advance(2);
  BOOST_TEST(position() == 2U);
  BOOST_TEST(range.usage().subscriptions == 1U);
  range(Subscribe{kName, me, kFilter, {}, 0});
  BOOST_TEST(range.usage().subscriptions == 1U);
  range(Unsubscribe{kName, me, kFilter});
  range(detach(me));
  range.wait(61);
  range.wait(3600);
  BOOST_TEST(range.usage().subscriptions + range.usage().record_bytes == 0U);
  BOOST_TEST(!range.records.contains(position_key(inbox_prefix(kName), kFilter)));
}

BOOST_AUTO_TEST_SUITE_END()

}  // namespace
}  // namespace skald::inbox::positions_test
