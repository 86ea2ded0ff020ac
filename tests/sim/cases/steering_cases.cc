// Scripted cases in which the clocks of running nodes jump and drift. Guard numbers refer to
// gossip/guards.h.
#include <cstdlib>
#include <string>

#include "tests/mqtt/broker/world.h"
#include "tests/sim/cases/cases.h"

namespace skald::sim {
namespace {

struct SteeredWorld : broker::World {
  using World::World;

  MqttNode& at(std::size_t number) { return *cluster.nodes[number - 1]; }
  std::int64_t ahead_ms(MqttNode& one) {
    return static_cast<std::int64_t>(one.node_us() - one.machine_clock().true_us()) / 1000;
  }
  /// Expects that all running nodes are `wanted_ms` ahead of the true time.
  Violation expect_ahead(std::int64_t wanted_ms, std::int64_t within_ms = 500) {
    for (const auto& one : cluster.nodes) {
      if (!one->is_up() || std::abs(ahead_ms(*one) - wanted_ms) <= within_ms) continue;
      return {"P17", one->address + " is " + std::to_string(ahead_ms(*one)) + " ms ahead, not " +
                         std::to_string(wanted_ms)};
    }
    return {};
  }
  /// Lets the leaders of some ranges stamp commands.
  void stamp_at(std::size_t number) {
    for (int i = 0; i < 6; ++i)
      begin_to_connect(number, stage.session("s" + std::to_string(placed.size()), broker::kHour));
  }
};

}  // namespace

/// The jumps are too far apart to be shared, and do not add up.
SKALD_MQTT_CASE(a_jump_of_one_clock_reaches_no_stamp, 911) {
  SteeredWorld world(broker::kThree);
  for (const std::size_t odd : {1U, 2U, 3U}) {
    world.stamp_at(odd);
    world.pass(kMillisecond);
    world.at(odd).machine_clock().step_boot(30 * kSecond);
    if (Violation found = world.expect_ahead(0); !found.none()) return found;
    world.pass(15 * kSecond);
  }
  return world.expect_ahead(0);
}

/// Otherwise its messages would expire early, by the length of the pause.
SKALD_MQTT_CASE(a_node_that_stood_still_acts_with_the_right_time, 912) {
  SteeredWorld world(broker::kThree);
  for (Micros pause = 1500 * kMillisecond; pause < 2 * kSecond; pause += 70 * kMillisecond) {
    for (const auto& one : world.cluster.nodes) one->pause(pause);
    world.pass(pause);
    for (int ms = 0; ms < 3000; ++ms, world.pass(kMillisecond)) {
      if (world.node.may_act() && world.ahead_ms(world.node) < -500)
        return {"P17", "a node acts before it has counted its pause"};
    }
    if (!world.node.may_act()) return {"liveness", "a node does not act after its pause"};
  }
  return world.expect_ahead(0);
}

SKALD_MQTT_CASE(a_jump_that_a_majority_shares_counts, 913) {
  SteeredWorld world(broker::kThree);
  for (const std::size_t number : {1U, 2U}) {
    world.at(number).machine_clock().step_boot(3600 * kSecond);
    world.pass(3 * kSecond);
  }
  return world.expect_ahead(3'600'000);
}

/// Node 2 hears the slow node first. What it stamped by that time would end 32 s early.
SKALD_MQTT_CASE(a_slow_clock_does_not_shorten_a_pause_of_all, 919) {
  SteeredWorld world(broker::kThree);
  constexpr Micros kPause = 3600 * kSecond;
  world.at(1).machine_clock().drift(-9000);
  for (const std::size_t number : {1U, 2U}) world.at(number).pause(kPause);
  world.at(3).pause(kPause + 400 * kMillisecond);
  world.pass(kPause);
  for (int ms = 0; ms < 3000; ++ms, world.pass(kMillisecond)) {
    const std::int64_t ahead_ms = world.ahead_ms(world.at(2));
    if (ahead_ms < -500 && ahead_ms > -60'000)
      return {"P17", "a node goes on with the pause that the slow clock has measured"};
  }
  return world.expect_ahead(0);
}

/// The fast node stamps all the time, and the others must not follow it.
SKALD_MQTT_CASE(drifting_clocks_follow_the_median, 914) {
  SteeredWorld world(broker::kThree);
  world.at(1).machine_clock().drift(9000);
  world.at(3).machine_clock().drift(-9000);
  for (int i = 0; i < 20; ++i) {
    world.stamp_at(1);
    world.pass(10 * kSecond);
  }
  return world.expect_ahead(0, 150);
}

SKALD_MQTT_CASE(the_delays_of_links_are_no_drift, 915) {
  SteeredWorld world(broker::kThree, 2,
                     {.delay_min = 20 * kMillisecond, .delay_spread = 10 * kMillisecond});
  const std::int64_t before_ms = world.ahead_ms(world.node);
  world.pass(200 * kSecond);
  return world.expect_ahead(before_ms, 100);
}

/// A paused virtual machine may not count the pause. With a voter down, it is the lower median.
SKALD_MQTT_CASE(node_time_follows_the_newest_stamp, 916) {
  SteeredWorld world(broker::kThree);
  world.at(3).crash();
  world.pass(5 * kSecond);
  const std::size_t slow = world.node.leader_of_dist() == world.node.id() ? 2 : 1;
  world.at(slow).machine_clock().drift(-200'000);
  for (int i = 0; i < 30; ++i) {
    world.stamp_at(3 - slow);
    world.pass(kSecond);
  }
  const std::int64_t apart_ms = world.ahead_ms(world.at(3 - slow)) - world.ahead_ms(world.at(slow));
  if (apart_ms > 1500) return {"P17", "a node is " + std::to_string(apart_ms) + " ms behind"};
  return {};
}

SKALD_MQTT_CASE(a_single_node_counts_a_jump_of_years_as_a_day, 917) {
  constexpr std::int64_t kDayMs = timing::kDayMs;
  SteeredWorld world;
  world.node.machine_clock().step_boot(29 * kDayMs * kMillisecond);
  world.pass(kSecond);
  world.node.machine_clock().step_boot(3650 * kDayMs * kMillisecond);
  world.pass(kSecond);
  return world.expect_ahead(30 * kDayMs);
}

SKALD_MQTT_CASE(a_node_with_the_odd_wall_clock_tells_the_time_of_the_others, 918) {
  SteeredWorld world(broker::kThree);
  world.node.step_clock(-86'400'000);
  world.pass(kSecond);
  world.at(3).crash();
  world.pass(10 * kSecond);
  const auto ahead_ms = static_cast<std::int64_t>(world.node.time_of_day_ms() -
                                                  world.node.machine_clock().true_us() / 1000);
  if (std::abs(ahead_ms) > 1000) return {"P17", "it is " + std::to_string(ahead_ms) + " ms off"};
  return {};
}

}  // namespace skald::sim
