// Tests that ReplicaCnt evens out counts and then bytes, within its constraints, and comes to rest.
#include <boost/test/unit_test.hpp>

#include "balancers/node_removal.h"
#include "balancers/replica_cnt.h"
#include "config/base/random.h"
#include "tests/balancers/scene.h"

namespace skald::balancers::even_out_test {
namespace {

constexpr std::uint64_t kMiB = 1 << 20;

/// Nodes 1 to 3 hold all ranges.
Scene grown(std::uint64_t nodes, std::uint64_t ranges) {
  Scene scene;
  scene.spreads = true;
  for (std::uint64_t node = 1; node <= nodes; ++node) scene.silent_us[node] = 0;
  std::string begin;
  for (std::uint64_t id = 1; id <= ranges; ++id) {
    const std::string end = id == ranges ? Scene::kLastKey : std::to_string(100 + id);
    scene.ranges[id] = {{1, 2, 3}, {}, 1, 1, {}, 1, std::exchange(begin, end), end};
  }
  return scene;
}

std::size_t moves_until_rest(Scene& scene) {
  for (std::size_t moves = 0;; ++moves) {
    const std::vector<Command> plan = replica_cnt(scene.look());
    if (plan.empty()) return moves;
    BOOST_REQUIRE(moves < 6 * scene.ranges.size());
    scene.carry_out(plan.front());
  }
}

std::size_t seats_of(const Scene& scene, std::uint64_t node) {
  std::size_t seats = 0;
  for (const auto& [id, range] : scene.ranges) seats += range.voters.count(node);
  return seats;
}

BOOST_AUTO_TEST_CASE(nine_nodes_get_equal_counts_by_the_fewest_moves) {
  Scene scene = grown(9, 18);
  BOOST_TEST(replica_cnt(scene.look()).size() == 1U);
  BOOST_TEST(moves_until_rest(scene) == 36U);
  for (std::uint64_t node = 1; node <= 9; ++node) BOOST_TEST(seats_of(scene, node) == 6U);
}

BOOST_AUTO_TEST_CASE(bytes_move_only_beyond_a_margin) {
  Scene scene = grown(2, 3);
  for (auto& [id, range] : scene.ranges) range.voters = {range.leader = id == 3 ? 2 : 1};
  for (auto& [id, range] : scene.ranges) range.bytes = 100 * kMiB;
  scene.settings.voter_count = 1;
  scene.ranges[3].bytes = 90 * kMiB;
  BOOST_TEST(moves_until_rest(scene) == 0U);
  scene.ranges[3].bytes = 0;
  BOOST_TEST(moves_until_rest(scene) == 1U);
}

BOOST_AUTO_TEST_CASE(drained_and_small_nodes_get_nothing) {
  Scene scene = grown(6, 8);
  for (auto& [id, range] : scene.ranges) range.bytes = 100 * kMiB;
  scene.drained = {4};
  scene.disks[5] = 150 * kMiB;
  moves_until_rest(scene);
  BOOST_TEST(seats_of(scene, 4) + seats_of(scene, 5) == 0U);
  BOOST_TEST(seats_of(scene, 6) == 6U);
}

BOOST_AUTO_TEST_CASE(a_node_that_runs_out_of_room_gives_up_replicas) {
  Scene scene = grown(4, 8);
  for (auto& [id, range] : scene.ranges) range.bytes = 100 * kMiB;
  moves_until_rest(scene);
  scene.disks[4] = 610 * kMiB;
  BOOST_TEST(moves_until_rest(scene) == 2U);
  BOOST_TEST(seats_of(scene, 4) == 4U);
}

BOOST_AUTO_TEST_CASE(a_removal_spares_a_small_node_and_needs_room) {
  Scene scene = grown(5, 8);
  for (auto& [id, range] : scene.ranges) range.bytes = 100 * kMiB;
  scene.disks[5] = 250 * kMiB;
  View view = scene.look();
  BOOST_TEST(why_not_replaced(range::StoreId{1}, view) == "");
  scene.disks[4] = 550 * kMiB;
  BOOST_TEST(why_not_replaced(range::StoreId{1}, scene.look()) != "");
  view.stores[0].leaves = true;
  for (const Command& command : replica_cnt(view)) scene.carry_out(command);
  BOOST_TEST(seats_of(scene, 4) >= 7U);
}

BOOST_AUTO_TEST_CASE(a_repair_passes_over_a_full_zone_but_keeps_its_own_copy) {
  Scene scene = grown(5, 1);
  scene.ranges[1].bytes = 100 * kMiB;
  scene.zones = {{1, "a"}, {2, "b"}, {3, "c"}, {4, "c"}, {5, "a"}};
  scene.silent_us[3] = 1'000'000'000;
  scene.disks[4] = 60 * kMiB;
  Scene half_copied = scene;
  moves_until_rest(scene);
  BOOST_TEST(seats_of(scene, 5) == 1U);
  half_copied.ranges[1].learners = {4};
  half_copied.carry_out(replica_cnt(half_copied.look()).at(0));
  BOOST_TEST(seats_of(half_copied, 4) == 1U);
}

BOOST_AUTO_TEST_CASE(nothing_evens_out_while_a_voter_is_silent_or_in_a_store_that_does_not_spread) {
  Scene scene = grown(4, 8);
  scene.silent_us[3] = 1;
  BOOST_TEST(moves_until_rest(scene) == 0U);
  scene.silent_us[3] = 0;
  scene.spreads = false;
  BOOST_TEST(moves_until_rest(scene) == 0U);
}

BOOST_AUTO_TEST_CASE(a_leader_with_stale_settings_changes_no_count) {
  View view = grown(3, 8).look();
  view.settings.voter_count = 1;
  view.are_settings_current = false;
  BOOST_TEST(replica_cnt(view).empty());
}

BOOST_AUTO_TEST_CASE(random_sizes_and_zones_come_to_rest, *boost::unit_test::label("slow")) {
  for (std::uint64_t seed = 1; seed <= 1000; ++seed) {
    Random random(seed);
    Scene scene = grown(random.between(4, 12), random.between(8, 24));
    scene.settings.learner_count = static_cast<std::int32_t>(random.below(3)) - 1;
    for (auto& [id, range] : scene.ranges) range.bytes = kMiB << random.below(11);
    for (const auto& [node, silent] : scene.silent_us)
      scene.zones[node] = std::to_string(node <= 3 ? node : random.between(1, 4));
    for (std::uint64_t node = 1; node <= 12; node += random.between(1, 3))
      scene.disks[node] = random.below(5000) * kMiB;
    moves_until_rest(scene);
    for (const auto& [id, range] : scene.ranges) {
      std::set<std::string> zones;
      for (const std::uint64_t voter : range.voters) zones.insert(scene.zones[voter]);
      BOOST_REQUIRE(zones.size() == 3);
    }
  }
}

}  // namespace
}  // namespace skald::balancers::even_out_test
