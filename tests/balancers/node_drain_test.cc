// Tests how a drained node hands the leadership of its ranges to other nodes.
#include "balancers/node_drain.h"

#include <boost/test/unit_test.hpp>

#include "balancers/range_leader.h"
#include "tests/balancers/scene.h"

namespace skald::balancers::node_drain_test {
namespace {

/// Five nodes and eight ranges. Nodes 1 to 3 are the voters, and each leads some of the ranges.
Scene spread() {
  Scene scene;
  for (std::uint64_t store = 1; store <= 5; ++store) scene.silent_us[store] = 0;
  for (std::uint64_t id = 1; id <= 8; ++id) scene.ranges[id] = {{1, 2, 3}, {4, 5}, 1 + id % 3};
  return scene;
}

std::map<std::uint64_t, std::size_t> leaders(const Scene& scene) {
  std::map<std::uint64_t, std::size_t> leads;
  for (const auto& [id, range] : scene.ranges) ++leads[range.leader];
  return leads;
}

BOOST_AUTO_TEST_CASE(the_voters_that_are_left_share_its_ranges) {
  Scene scene = spread();
  BOOST_TEST(node_drain(scene.look()).empty());
  scene.drained = {1};
  for (const Command& command : node_drain(scene.look())) scene.carry_out(command);
  BOOST_TEST(leaders(scene)[1] == 0U);
  BOOST_TEST(leaders(scene)[2] == 4U);
  BOOST_TEST(leaders(scene)[3] == 4U);
  BOOST_TEST(node_drain(scene.look()).empty());
  BOOST_TEST(!range_leader(scene.look()).has_value());
}

BOOST_AUTO_TEST_CASE(silent_and_drained_nodes_get_none) {
  Scene scene = spread();
  scene.drained = {1, 2};
  for (const Command& command : node_drain(scene.look())) scene.carry_out(command);
  BOOST_TEST(leaders(scene)[3] == 8U);
  scene = spread();
  scene.drained = {1};
  scene.silent_us[2] = 1;
  for (const Command& command : node_drain(scene.look())) scene.carry_out(command);
  BOOST_TEST(leaders(scene)[1] == 0U);
  // The silent node 2 keeps its three ranges until they elect new leaders.
  BOOST_TEST(leaders(scene)[2] == 3U);
}

BOOST_AUTO_TEST_CASE(a_range_with_drained_voters_only_stays_and_holds_up_no_other) {
  Scene scene = spread();
  scene.drained = {1, 2, 3};
  BOOST_TEST(node_drain(scene.look()).empty());
  for (std::uint64_t id = 5; id <= 8; ++id) scene.ranges[id] = {{3, 4, 5}, {}, 4};
  while (const auto command = range_leader(scene.look())) scene.carry_out(*command);
  BOOST_TEST(leaders(scene)[4] == 2U);
  BOOST_TEST(leaders(scene)[5] == 2U);
}

}  // namespace
}  // namespace skald::balancers::node_drain_test
