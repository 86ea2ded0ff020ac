#include "mqtt/access/tenant/outlook.h"

#include <boost/test/unit_test.hpp>

namespace skald::tenant::outlook_test {

using Rule = BudgetReading::Rule;

BudgetUse held_by_a(std::uint64_t held, std::uint64_t size = 10'000) {
  return {size, size - held, {{"a", held}}};
}

BOOST_AUTO_TEST_CASE(full_is_the_share_and_not_the_whole_budget) {
  Outlook outlook;
  const auto at = [&](std::uint64_t s) {
    return outlook.note(s * 1000, {"disk", Rule::stored, true, {held_by_a(s * 10)}}).full_in_s;
  };
  BOOST_TEST(!at(1).has_value());
  for (std::uint64_t s = 4; s < 700; ++s) BOOST_TEST(at(s).value() == 800 - s);
  BOOST_TEST(at(790).value() == 0U);
}

BOOST_AUTO_TEST_CASE(a_flood_shows_within_a_minute_and_is_forgotten_within_an_hour) {
  Trend trend;
  std::uint64_t ms = 0, room = 1000;
  const auto run = [&](int seconds, std::uint64_t rate) {
    while (--seconds > 0) trend.note(ms += 1000, room -= rate);
    return trend.note(ms += 1000, room -= rate);
  };
  BOOST_TEST(!run(5000, 0).has_value());
  BOOST_TEST(run(60, 2).value() == 440U);
  BOOST_TEST(run(120, 0).value() > 10'000U);
  BOOST_TEST(!run(3600, 0).has_value());
}

BOOST_AUTO_TEST_CASE(the_first_wave_of_a_young_node_is_no_lasting_flood) {
  Trend trend;
  trend.note(0, 1000);
  for (std::uint64_t s = 1; s < 3600; ++s) {
    const auto left_s = trend.note(s * 1000, 990);
    if (s >= 60)
      BOOST_TEST_REQUIRE(left_s.value_or(UINT64_MAX) > 48 * 3600U, "after " << s << " s");
  }
}

BOOST_AUTO_TEST_CASE(another_program_fills_a_disk_without_tenants) {
  Outlook outlook;
  outlook.note(0, {"disk", Rule::stored, true, {{1000, 1000}}});
  BOOST_TEST(outlook.note(10'000, {"disk", Rule::stored, true, {{900, 900}}}).full_in_s.value() ==
             90U);
}

BOOST_AUTO_TEST_CASE(shares_are_those_of_the_fullest_loop_by_the_rule_of_the_budget) {
  const BudgetUse overdrawn{10'000, 0, {{"a", 11'000}, {"b", 100}}};
  const auto live = Outlook().note(0, {"x", Rule::live, true, {held_by_a(5), overdrawn}}).tenants;
  BOOST_TEST(live.at(0).full_in_s.value() == 0U);
  BOOST_TEST(live.at(1).share == 1600U);
  BOOST_TEST(
      !Outlook().note(0, {"x", Rule::rests, false, {held_by_a(9000)}}).full_in_s.has_value());
}

BOOST_AUTO_TEST_CASE(the_fullest_working_node_limits) {
  const std::vector<StorageBudgets::NodeBudgets> nodes = {
      {"small", true, held_by_a(800, 1000), held_by_a(1)},
      {"large", true, held_by_a(800), held_by_a(2)}};
  BOOST_TEST(bottlenecks(nodes, true).at(0).node == "small");
  BOOST_TEST(bottlenecks(nodes, true).at(0).full_tenants.at(0) == "a");
  BOOST_TEST(bottlenecks(nodes, true).at(1).node == "large");
  BOOST_TEST(bottlenecks(nodes, false).at(0).node == "large");
  BOOST_TEST(bottlenecks(nodes, false).at(0).full_tenants.empty());
  BOOST_TEST(bottlenecks({nodes[0]}, false).at(0).node == "small");
}

}  // namespace skald::tenant::outlook_test
