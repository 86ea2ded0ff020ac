// Tests the pacing of balancer commands. A command is sent only after the balancer has proposed it
// for a while, and commands are rate-limited.
#include "balancers/pace.h"

#include <boost/test/unit_test.hpp>

#include "tests/balancers/scene.h"

namespace skald::balancers::pace_test {
namespace {

constexpr std::uint64_t kSecond = 1'000'000;

struct Fixture {
  Fixture() {
    scene.silent_us = {{1, 0}, {2, 0}};
    scene.ranges[1] = {{1, 2}, {}, 1};
    scene.ranges[2] = {{1, 2}, {}, 2};
  }
  static Command transfer(std::uint64_t range, std::uint64_t to, std::uint64_t conf_ver = 1) {
    return {RangeId{range}, {conf_ver, 1}, range::TransferTo{range::StoreId{to}}};
  }
  std::size_t due(Pace& pace, const Command& command, std::uint64_t at_s) {
    return pace.due({command}, scene.look(), at_s * kSecond).size();
  }

  Scene scene;
};

BOOST_FIXTURE_TEST_CASE(only_for_ranges_that_are_led_here, Fixture) {
  Pace pace(0);
  BOOST_TEST(due(pace, transfer(1, 2), 100) == 1U);
  BOOST_TEST(due(pace, transfer(2, 1), 100) == 0U);
}

BOOST_FIXTURE_TEST_CASE(it_must_be_wanted_for_a_while, Fixture) {
  Pace pace(3 * kSecond);
  BOOST_TEST(due(pace, transfer(1, 2), 100) == 0U);
  BOOST_TEST(due(pace, transfer(1, 2), 102) == 0U);
  pace.due({}, scene.look(), 102 * kSecond);  // the command is no longer wanted
  BOOST_TEST(due(pace, transfer(1, 2), 103) == 0U);
  BOOST_TEST(due(pace, transfer(1, 2), 106) == 1U);
}

/// The proposed split key (the median of the load) changes every second. That must not restart the
/// wait before the split.
BOOST_FIXTURE_TEST_CASE(a_busy_range_is_split_after_a_while, Fixture) {
  Pace pace(3 * kSecond);
  const auto split = [this, &pace](const char* hint, std::uint64_t at_s) {
    return due(pace, {RangeId{1}, {1, 1}, range::SplitAt{hint, RangeId{9}}}, at_s);
  };
  BOOST_TEST(split("a", 100) == 0U);
  BOOST_TEST(split("b", 102) == 0U);
  BOOST_TEST(split("c", 103) == 1U);
  BOOST_TEST(split("d", 104) == 0U);  // the split is in flight
}

BOOST_FIXTURE_TEST_CASE(the_next_one_waits_for_the_answer, Fixture) {
  Pace pace(0);
  BOOST_TEST(due(pace, transfer(1, 2), 100) == 1U);
  BOOST_TEST(due(pace, transfer(1, 3), 101) == 0U);
  pace.answered(RangeId{1});
  BOOST_TEST(due(pace, transfer(1, 3), 101) == 1U);
}

BOOST_FIXTURE_TEST_CASE(what_does_not_help_is_repeated_ever_more_seldom, Fixture) {
  Pace pace(0);
  std::vector<std::uint64_t> sent;
  for (std::uint64_t at_s = 100; at_s < 200; ++at_s) {
    if (due(pace, transfer(1, 2, at_s), at_s) == 0) continue;  // the range epoch differs each time
    sent.push_back(at_s);
    pace.answered(RangeId{1});
  }
  BOOST_TEST((sent == std::vector<std::uint64_t>{100, 105, 115, 135, 175}));
}

}  // namespace
}  // namespace skald::balancers::pace_test
