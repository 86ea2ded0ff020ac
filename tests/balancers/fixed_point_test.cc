// Tests the balancers while nodes randomly join, die or get busy. They must settle after a bounded
// number of commands, and no command may break a range's quorum. Set SEEDS=10000 to try more seeds
// than CI does.
#include <boost/test/unit_test.hpp>
#include <cstdlib>
#include <iomanip>
#include <sstream>

#include "balancers/balancer.h"
#include "balancers/replica_cnt.h"
#include "config/base/random.h"
#include "tests/balancers/scene.h"

namespace skald::balancers::fixed_point_test {
namespace {

constexpr std::uint64_t kRanges = 8;
constexpr std::uint64_t kLong = 1'000'000'000;
/// The maximum number of commands that one event may cause, averaged over all ranges. It allows for
/// one split, two membership changes and one leader transfer.
constexpr std::size_t kCommandsMax = 4;
constexpr std::uint64_t kKeys = 1 << 20;  ///< initial number of keys in each range

std::string key(std::uint64_t number) {
  std::ostringstream out;
  out << std::setw(9) << std::setfill('0') << number;
  return out.str();
}

/// Gives the range a load that is spread evenly over its keys.
void load(Scene::Range& range, std::uint64_t operations_per_s) {
  range.load = {operations_per_s, 0, key((std::stoull(range.begin) + std::stoull(range.end)) / 2)};
}

bool has_quorum(const Scene& scene, const Scene::Range& range) {
  std::size_t alive = 0;
  for (const std::uint64_t voter : range.voters) alive += scene.silent_us.at(voter) == 0 ? 1 : 0;
  return 2 * alive > range.voters.size();
}

/// Simulates elections. Each range with a quorum gets a live voter as its leader, unless it already
/// has a live leader. A range without a quorum loses its leader.
void elect(Scene& scene) {
  for (auto& [id, range] : scene.ranges) {
    const bool has = has_quorum(scene, range);
    if (has && range.leader != 0 && scene.silent_us.at(range.leader) == 0) continue;
    range.leader = 0;
    if (!has) continue;
    for (const std::uint64_t voter : range.voters) {
      if (scene.silent_us.at(voter) == 0) range.leader = voter;
    }
  }
}

/// Applies a random event: a node joins, dies or returns, a drain begins or ends, or a range's load
/// changes.
void change(Scene& scene, Random& random) {
  if (random.below(3) == 0) {
    const auto busy = std::next(scene.ranges.begin(),
                                static_cast<std::ptrdiff_t>(random.below(scene.ranges.size())));
    load(busy->second, random.below(40'000));
    return;
  }
  const std::uint64_t node = 1 + random.below(scene.silent_us.size() + 1);
  if (scene.silent_us.contains(node) && random.below(4) == 0) {
    if (scene.drained.erase(node) == 0) scene.drained.insert(node);
    return;
  }
  const auto known = scene.silent_us.find(node);
  if (known == scene.silent_us.end()) {
    scene.silent_us[node] = 0;
  } else {
    known->second = known->second == 0 ? kLong : 0;
  }
}

void carry_out(Scene& scene, const Command& command) {
  scene.carry_out(command);
  if (const auto* split = std::get_if<range::SplitAt>(&command.body)) {
    Scene::Range& parent = scene.ranges.at(command.range.value);
    const std::uint64_t half = parent.load.operations_per_s / 2;
    load(parent, half);
    load(scene.ranges.at(split->child.value), half);
  }
  elect(scene);
}

std::size_t settle(Scene& scene, const std::vector<Balancer>& balancers) {
  std::size_t commands = 0;
  for (bool changed = true; changed;) {
    changed = false;
    View view = scene.look();
    for (const Balancer& balancer : balancers) {
      for (const auto& [node, silent] : scene.silent_us) {
        if (silent != 0) continue;
        scene.look_as(view, node);
        const std::size_t before = commands;
        for (const Command& command : balancer.plan(view)) {
          if (view.leader_of(command.range) != view.self) continue;
          carry_out(scene, command);
          BOOST_REQUIRE(has_quorum(scene, scene.ranges.at(command.range.value)));
          BOOST_REQUIRE(++commands <= kCommandsMax * scene.ranges.size());
        }
        if (commands == before) continue;
        changed = true;
        view = scene.look(node);
      }
    }
  }
  return commands;
}

std::uint64_t seeds() {
  const char* const wanted = std::getenv("SEEDS");
  return wanted == nullptr ? 500 : std::stoull(wanted);
}

BOOST_AUTO_TEST_CASE(balancers_come_to_rest) {
  const std::vector<Balancer> balancers = balancers_of(StoreKind::inbox, {});
  std::size_t most = 0;
  std::size_t ranges = 0;
  for (std::uint64_t seed = 1; seed <= seeds(); ++seed) {
    Random random(seed);
    Scene scene;
    scene.silent_us[1] = 0;
    for (std::uint64_t id = 1; id <= kRanges; ++id) {
      scene.ranges[id] = {{1}, {}, 1, 1, {}, 1, key(id * kKeys), key((id + 1) * kKeys)};
    }
    for (int event = 0; event < 12; ++event) {
      change(scene, random);
      elect(scene);
      most = std::max(most, settle(scene, balancers));
    }
    ranges = std::max(ranges, scene.ranges.size());
  }
  BOOST_TEST(ranges > 2 * kRanges);
  BOOST_TEST_MESSAGE("at most " << most << " commands after an event, and " << ranges << " ranges");
}

/// True if the voters can be placed on live nodes so that no zone holds a majority.
bool could_survive_a_zone(const Scene& scene, std::size_t voters) {
  std::map<std::string, std::size_t> alive;
  std::size_t seats = 0;
  for (const auto& [node, silent] : scene.silent_us) {
    if (silent == 0 && ++alive[scene.zones.at(node)] <= voters / 2) ++seats;
  }
  return seats >= voters;
}

BOOST_AUTO_TEST_CASE(at_rest_no_zone_has_a_majority_that_can_be_avoided,
                     *boost::unit_test::label("slow")) {
  std::size_t judged = 0;
  for (std::uint64_t seed = 1; seed <= seeds() / 5; ++seed) {
    const std::vector<Balancer> balancers = balancers_of(StoreKind::inbox, {});
    Random random(seed);
    const auto any_zone = [&random] { return std::to_string(random.below(3)); };
    Scene scene;
    scene.settings.voter_count = seed % 2 == 0 ? 0 : 3;
    if (seed % 3 == 0) scene.leader_zone = "0";
    for (std::uint64_t node = 1; node <= 20; ++node) scene.zones[node] = any_zone();
    for (std::uint64_t node = random.between(3, 7); node > 0; --node) scene.silent_us[node] = 0;
    for (std::uint64_t id = 1; id <= kRanges; ++id) {
      scene.ranges[id] = {{1}, {}, 1, 1, {}, 1, key(id * kKeys), key((id + 1) * kKeys)};
    }
    for (int event = 0; event < 12; ++event) {
      settle(scene, balancers);
      for (const auto& [id, range] : scene.ranges) {
        if (range.leader == 0 || !could_survive_a_zone(scene, range.voters.size())) continue;
        std::map<std::string, std::size_t> seats;
        for (const std::uint64_t voter : range.voters) {
          BOOST_REQUIRE(2 * ++seats[scene.zones.at(voter)] < range.voters.size());
        }
        ++judged;
      }
      change(scene, random);
      if (const std::uint64_t node = random.between(1, 20); node < 5)
        scene.zones[node] = any_zone();
      elect(scene);
    }
  }
  BOOST_TEST(judged > seeds());
}

BOOST_AUTO_TEST_CASE(of_two_zones_that_of_the_leaders_has_the_majority_and_the_other_a_copy) {
  for (std::uint64_t nodes = 2; nodes <= 6; ++nodes) {
    Scene scene;
    scene.spreads = true;
    scene.leader_zone = "first";
    for (std::uint64_t node = 1; node <= nodes; ++node) {
      scene.zones[node] = node <= nodes / 2 ? "second" : "first";
      scene.silent_us[node] = 0;
    }
    for (std::uint64_t id = 1; id <= kRanges; ++id)
      scene.ranges[id] = {{1}, {}, 1, 1, {}, 1, key(id * kKeys), key((id + 1) * kKeys)};
    settle(scene, balancers_of(StoreKind::inbox, {}));
    const View view = scene.look();
    for (const auto& [id, range] : view.ranges()) {
      BOOST_TEST(zone_with_majority(range, view.stores) == "first");
      BOOST_TEST(view.is_in_leader_zone(view.leader_of(id)));
      BOOST_TEST(std::ranges::any_of(range.replicas, [&view](const range::Replica& one) {
        return !view.is_in_leader_zone(one.store);
      }));
    }
  }
}

BOOST_AUTO_TEST_CASE(a_zone_with_most_voters_is_named_if_there_are_others) {
  Scene scene;
  scene.zones = {{1, "a"}, {2, "a"}, {3, "a"}, {4, "b"}, {5, "c"}};
  for (const auto& [node, zone] : scene.zones) scene.silent_us[node] = 0;
  scene.ranges[1] = {{1, 2, 3, 4, 5}, {}, 1};
  const auto named = [&scene] {
    const View view = scene.look();
    return zone_with_majority(view.ranges().begin()->second, view.stores);
  };
  BOOST_TEST(named() == "a");
  scene.zones[5] = "b";
  BOOST_TEST(named() == "a");
  scene.zones[1] = "c";
  BOOST_TEST(named() == "");
  for (auto& [node, zone] : scene.zones) zone = "a";
  BOOST_TEST(named() == "");
}

}  // namespace
}  // namespace skald::balancers::fixed_point_test
