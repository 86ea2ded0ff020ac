// Tests that range leaders are spread over the nodes one transfer at a time, and then stop moving.
#include "balancers/range_leader.h"

#include <boost/test/unit_test.hpp>

#include "tests/balancers/scene.h"

namespace skald::balancers::range_leader_test {
namespace {

/// Returns a scene with eight ranges of three voters each. Node 1 leads all of them.
Scene founded() {
  Scene scene;
  for (std::uint64_t store = 1; store <= 3; ++store) scene.silent_us[store] = 0;
  for (std::uint64_t id = 1; id <= 8; ++id) scene.ranges[id] = {{1, 2, 3}, {}, 1};
  return scene;
}

std::map<std::uint64_t, std::size_t> leaders(const Scene& scene) {
  std::map<std::uint64_t, std::size_t> leads;
  for (const auto& [id, range] : scene.ranges) ++leads[range.leader];
  return leads;
}

BOOST_AUTO_TEST_CASE(the_founder_gives_two_thirds_away) {
  Scene scene = founded();
  std::size_t moves = 0;
  while (const auto command = range_leader(scene.look())) {
    scene.carry_out(*command);
    BOOST_REQUIRE(++moves <= 8);
  }
  BOOST_TEST(moves == 5U);
  for (const auto& [store, count] : leaders(scene)) BOOST_TEST((count == 2 || count == 3));
}

BOOST_AUTO_TEST_CASE(leaders_stay_in_their_zone_under_any_load) {
  Scene scene = founded();
  scene.ranges[1].end = "1z";
  scene.zones = {{1, "far"}, {2, "near"}, {3, "near"}};
  scene.leader_zone = "near";
  for (const Command& command : leaders_into_zone(scene.look())) scene.carry_out(command);
  for (const std::uint32_t mib_per_s : {0, 100, 0}) {
    scene.logged_mib_per_s = mib_per_s;
    for (int moves = 0; const auto command = range_leader(scene.look()); ++moves) {
      BOOST_REQUIRE(moves < 8);
      scene.carry_out(*command);
    }
    BOOST_TEST(!leaders(scene).contains(1));
    BOOST_TEST(leaders(scene).size() == (mib_per_s == 0 ? 1U : 2U));
  }
}

BOOST_AUTO_TEST_CASE(leaders_spread_under_load_and_gather_below_half_of_it) {
  Scene scene = founded();
  scene.ranges[1].end = "1z";  // makes it begin with the first key
  const auto leaders_at = [&scene](std::uint32_t mib_per_s) {
    scene.logged_mib_per_s = mib_per_s;
    for (int moves = 0; const auto command = range_leader(scene.look()); ++moves) {
      BOOST_REQUIRE(moves < 8);
      scene.carry_out(*command);
    }
    return leaders(scene).size();
  };
  BOOST_TEST(leaders_at(3) == 1U);
  BOOST_TEST(leaders_at(4) == 3U);
  BOOST_TEST(leaders_at(2) == 3U);
  scene.drained = {scene.ranges[1].leader};
  BOOST_TEST(leaders_at(1) == 3U);
  scene.drained = {};
  BOOST_TEST(leaders_at(1) == 1U);
}

BOOST_AUTO_TEST_CASE(the_operations_of_all_ranges_spread_the_leaders) {
  Scene scene = founded();
  scene.ranges[1].end = "1z";
  scene.spreads = true;
  scene.logged_mib_per_s = 0;
  for (auto& [id, range] : scene.ranges) range.load.operations_per_s = 2499;
  BOOST_TEST(!range_leader(scene.look()).has_value());
  scene.ranges[8].load.operations_per_s += 8;
  BOOST_TEST(range_leader(scene.look()).has_value());
}

BOOST_AUTO_TEST_CASE(a_dead_node_gets_none) {
  Scene scene = founded();
  scene.silent_us[3] = 1;
  while (const auto command = range_leader(scene.look())) scene.carry_out(*command);
  BOOST_TEST(leaders(scene)[1] == 4U);
  BOOST_TEST(leaders(scene)[2] == 4U);
}

BOOST_AUTO_TEST_CASE(nothing_moves_during_an_election) {
  Scene scene = founded();
  scene.ranges[4].leader = 0;
  BOOST_TEST(!range_leader(scene.look()).has_value());
}

BOOST_AUTO_TEST_CASE(only_voters_lead) {
  Scene scene = founded();
  for (auto& [id, range] : scene.ranges) range = {{1}, {2, 3}, 1};
  BOOST_TEST(!range_leader(scene.look()).has_value());
}

}  // namespace
}  // namespace skald::balancers::range_leader_test
