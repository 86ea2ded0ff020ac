// Tests that a range is split only if it is overloaded or too large, and where it is split.
#include "balancers/range_split.h"

#include <boost/test/unit_test.hpp>

#include "kv/range/child_id.h"
#include "tests/balancers/scene.h"

namespace skald::balancers::range_split_test {
namespace {

Scene busy(std::uint64_t operations_per_s) {
  Scene scene;
  for (std::uint64_t store = 1; store <= 3; ++store) scene.silent_us[store] = 0;
  for (std::uint64_t id = 1; id <= 3; ++id) scene.ranges[id] = {{1, 2, 3}, {}, id};
  scene.ranges[1].load = {operations_per_s, 0, "1m"};
  return scene;
}

const SplitLimits kLimits{{.operations_per_s_max = 1000, .bytes_per_s_max = 1 << 20}, 8};

BOOST_AUTO_TEST_CASE(only_what_is_above_the_limit_is_split) {
  BOOST_TEST(range_split(busy(1000).look(), kLimits).empty());
  const std::vector<Command> commands = range_split(busy(1001).look(), kLimits);
  BOOST_REQUIRE_EQUAL(commands.size(), 1U);
  BOOST_TEST(commands[0].range.value == 1U);
  BOOST_TEST(std::get<range::SplitAt>(commands[0].body).hint == "1m");
}

BOOST_AUTO_TEST_CASE(bytes_count_too) {
  Scene scene = busy(1);
  scene.ranges[1].load.bytes_per_s = (1 << 20) + 1;
  BOOST_TEST(range_split(scene.look(), kLimits).size() == 1U);
  scene.ranges[1].load.median.reset();  // all load is on one key
  BOOST_TEST(range_split(scene.look(), kLimits).empty());
}

BOOST_AUTO_TEST_CASE(a_large_range_is_split_unless_its_data_is_in_one_place) {
  constexpr std::uint64_t kMib = 1 << 20;
  const struct {
    std::uint64_t below_mib, above_mib;
    bool is_split;
  } table[] = {{512, 512, false},  {513, 512, true}, {256, 1792, true},
               {255, 1793, false}, {4096, 0, false}, {0, 0, false}};
  for (const auto& row : table) {
    Scene scene = busy(1);
    scene.ranges[1].load.stored = {"1k", row.below_mib * kMib, row.above_mib * kMib};
    const std::vector<Command> commands = range_split(scene.look(), kLimits);
    BOOST_REQUIRE_EQUAL(commands.size(), row.is_split ? 1U : 0U);
    if (row.is_split) BOOST_TEST(std::get<range::SplitAt>(commands[0].body).hint == "1k");
  }
}

BOOST_AUTO_TEST_CASE(who_does_not_lead_it_plans_nothing) {
  BOOST_TEST(range_split(busy(5000).look(2), kLimits).empty());
}

BOOST_AUTO_TEST_CASE(a_repeated_command_makes_no_second_range) {
  const Scene scene = busy(5000);
  BOOST_TEST((range_split(scene.look(), kLimits) == range_split(scene.look(), kLimits)));
  BOOST_TEST((range::child_of(RangeId{1}, 1) != range::child_of(RangeId{1}, 2)));
  BOOST_TEST((range::child_of(RangeId{1}, 1) != range::child_of(RangeId{2}, 1)));
}

BOOST_AUTO_TEST_CASE(there_are_not_more_ranges_than_allowed) {
  SplitLimits few = kLimits;
  few.ranges_max = 3;
  BOOST_TEST(range_split(busy(5000).look(), few).empty());
}

}  // namespace
}  // namespace skald::balancers::range_split_test
