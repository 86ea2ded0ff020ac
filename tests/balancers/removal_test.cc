// Tests that a live store that has lost its replica is removed from the range's Raft configuration.
#include <boost/test/unit_test.hpp>

#include "balancers/unreachable_replica_removal.h"
#include "tests/balancers/scene.h"

namespace skald::balancers::removal_test {
namespace {

Scene three_voters() {
  Scene scene;
  for (std::uint64_t store = 1; store <= 3; ++store) scene.silent_us[store] = 0;
  scene.ranges[7] = {{1, 2, 3}, {}, 1};
  return scene;
}

BOOST_AUTO_TEST_CASE(all_are_there) {
  BOOST_TEST(unreachable_replica_removal(three_voters().look()).empty());
}

BOOST_AUTO_TEST_CASE(one_is_missing) {
  Scene scene = three_voters();
  scene.missing.insert({7, 3});
  const std::vector<Command> commands = unreachable_replica_removal(scene.look());
  BOOST_REQUIRE(commands.size() == 1U);
  scene.carry_out(commands.front());
  BOOST_TEST((scene.ranges[7].voters == Scene::Stores{1, 2}));
}

BOOST_AUTO_TEST_CASE(a_dead_store_may_have_it) {
  Scene scene = three_voters();
  scene.missing.insert({7, 3});
  scene.silent_us[3] = 1;
  BOOST_TEST(unreachable_replica_removal(scene.look()).empty());
}

}  // namespace
}  // namespace skald::balancers::removal_test
