// Scripted cases of the time at a start (mqtt/node/start_clock.h). Guard numbers refer to
// mqtt/node/guards.h and kv/host/guards.h.
#include <string>

#include "tests/mqtt/broker/world.h"
#include "tests/sim/cases/cases.h"

namespace skald::sim {
namespace {

/// A world with an absent subscriber, whose messages show how much time has counted.
struct Outage : broker::World {
  static constexpr std::uint32_t kDayS = 24 * broker::kHour;
  static constexpr Micros kHourUs = broker::kHour * kSecond;
  static constexpr Micros kDayUs = kDayS * kSecond;
  static constexpr std::int64_t kTenYearsMs = std::int64_t{3650} * kDayS * 1000;

  /// With `is_unset`, the first start has a clock of 1970.
  explicit Outage(const MqttNodeOptions& options = {}, bool is_unset = false) : World(options) {
    if (is_unset) begin_in_1970();
    MqttConnection& reader = connect_to(1, session);
    subscribe(reader, "a", codec::QoS::at_least_once);
    reader.disconnect();
    MqttConnection& writer = connect_to(1, stage.session("writer", 0));
    for (const std::uint32_t expiry_s : {12 * broker::kHour, 2 * kDayS, 40 * kDayS})
      writer.publish("a", codec::QoS::at_least_once, false, false, expiry_s);
    pass(kSecond);
    writer.disconnect();
    pass(kSecond);
  }

  MqttNode& first() { return *cluster.nodes[0]; }
  void begin_in_1970() {
    cut_power();
    // Events that are still scheduled refer to the old node.
    replaced = std::exchange(cluster.nodes[0],
                             std::make_unique<MqttNode>(NodeId{1}, MqttNodeOptions{}, cluster,
                                                        scheduler, trace, Random(3)));
    first().set_clock(kSecond);
    start();
  }
  void cut_power(Micros outage = 0) {
    for (const auto& one : cluster.nodes) one->crash();
    pass(outage + kSecond);
  }
  void start(const MqttNode* absent = nullptr) {
    for (const auto& one : cluster.nodes) {
      if (one.get() != absent) one->start();
    }
    pass(8 * kSecond);
  }
  /// 3: less than half a day has counted; 2: a day; 1: less than 40 days; 0: more.
  Violation keeps(std::size_t wanted) {
    const std::size_t got = delivered(connect_to(1, session));
    if (got == wanted) return {};
    return {"P17", "got " + std::to_string(got) + ", not " + std::to_string(wanted)};
  }

  std::unique_ptr<MqttNode> replaced;
  MqttSession& session = stage.session("reader", 90 * kDayS);
};

}  // namespace

SKALD_MQTT_CASE(a_crash_loop_ten_years_ahead_counts_one_day, 901, 906) {
  Outage world;
  world.cut_power();
  world.first().step_clock(Outage::kTenYearsMs);
  for (int starts = 0; starts < 4; ++starts) {
    world.cut_power();
    world.start();
  }
  return world.keeps(2);
}

SKALD_MQTT_CASE(three_right_clocks_witness_a_long_outage, 902) {
  Outage world(broker::kThree);
  world.cut_power(60 * Outage::kDayUs);
  world.start();
  return world.keeps(0);
}

/// Over the rounds, the wrong node wins elections of each kind.
SKALD_MQTT_CASE(one_clock_of_three_has_no_effect_on_a_cold_start, 903, 907) {
  Outage world(broker::kThree);
  for (std::size_t round = 0; round < 6; ++round) {
    MqttNode& wrong = *world.cluster.nodes[round % 3];
    world.cut_power();
    wrong.step_clock(Outage::kTenYearsMs);
    world.start();
    wrong.step_clock(-Outage::kTenYearsMs);
    world.pass(kSecond);
  }
  return world.keeps(3);
}

SKALD_MQTT_CASE(the_years_since_1970_are_no_gap, 904) {
  Outage world({}, true);
  world.cut_power();
  world.first().set_clock(world.first().machine_clock().true_us());
  world.start();
  return world.keeps(3);
}

SKALD_MQTT_CASE(an_outage_that_a_clock_has_hidden_does_not_count_later, 905) {
  Outage world;
  world.cut_power(10 * Outage::kDayUs);
  for (const std::int64_t by_ms : {-Outage::kTenYearsMs / 10, Outage::kTenYearsMs / 10}) {
    world.cut_power();
    world.first().step_clock(by_ms);
    world.start();
  }
  return world.keeps(3);
}

/// The first node's clock stands still for ten days, and is set right at the next outage. In the
/// second round, the only node whose own difference tells of those days stays away.
SKALD_MQTT_CASE(a_voter_that_missed_a_run_brings_no_old_gap_back, 909) {
  constexpr std::int64_t kStoodMs = 10 * Outage::kDayUs / 1000;
  for (const bool all_return : {true, false}) {
    Outage world(broker::kThree);
    world.cut_power(10 * Outage::kDayUs);
    world.first().step_clock(-kStoodMs);
    world.start(world.cluster.nodes[2].get());
    world.cut_power();
    world.first().step_clock(kStoodMs);
    world.start(all_return ? nullptr : world.cluster.nodes[1].get());
    if (Violation found = world.keeps(3); !found.none()) return found;
  }
  return {};
}

SKALD_MQTT_CASE(an_outage_counts_though_a_voter_missed_a_run) {
  Outage world(broker::kThree);
  world.cut_power(Outage::kDayUs);
  world.start(world.cluster.nodes[2].get());
  world.cut_power(2 * Outage::kDayUs);
  world.start(world.cluster.nodes[1].get());
  return world.keeps(1);
}

SKALD_MQTT_CASE(idle_hours_are_no_part_of_an_outage, 908) {
  Outage world;
  world.pass(Outage::kHourUs + 60 * kSecond);
  world.cut_power(30 * Outage::kDayUs - Outage::kHourUs / 2);
  world.start();
  return world.keeps(1);
}

}  // namespace skald::sim
