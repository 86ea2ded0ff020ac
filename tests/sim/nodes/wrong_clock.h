// One machine of a cluster whose clocks are wrong during a run of any world. Nobody may notice
// (P17).
#pragma once

#include <cstdint>

#include "tests/sim/nodes/mqtt_node.h"

namespace skald::sim {

/// True for the seeds 600,000 to 699,999 of each million, if the others can outvote one node.
inline bool has_wrong_clock(std::uint64_t seed, std::size_t nodes) {
  return seed / 100'000 % 10 == 6 && nodes >= 3;
}

/// If has_wrong_clock(): lets one machine's clocks drift, and sets its wall clock now and a few
/// times in the next 15 s, by seconds or by years. Its time since boot does not jump, because
/// leases rely on that (design.md, section 4).
inline void draw_wrong_clock(std::uint64_t seed, MqttCluster& cluster, Scheduler& scheduler) {
  if (!has_wrong_clock(seed, cluster.nodes.size())) return;
  Random random(mix_seed(seed) ^ 0xc10c);
  MqttNode& node = *cluster.nodes[random.below(cluster.nodes.size())];
  node.machine_clock().drift(static_cast<std::int64_t>(random.below(10'000)) - 5000);
  for (std::uint64_t n = 0, count = random.between(1, 4); n < count; ++n) {
    const Micros off = kSecond << random.below(29);
    const auto set = [&node, off, way = random.below(4)] {
      const Micros right = node.machine_clock().true_us();
      node.set_clock(way == 0 ? kSecond : way == 1 ? right - off : right + off);
    };
    n == 0 ? set() : scheduler.after(random.below(15 * kSecond), set);
  }
}

}  // namespace skald::sim
