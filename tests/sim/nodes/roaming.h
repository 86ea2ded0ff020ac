// The common parts of the worlds that run in a Shop: clients that move between nodes, and faults
// that come one at a time.
#pragma once

#include <algorithm>
#include <cstdio>
#include <optional>
#include <string>

#include "tests/sim/nodes/shop.h"
#include "tests/sim/nodes/wrong_clock.h"

namespace skald::sim {

struct ShopOptions {
  std::uint64_t seed = 0;
  std::uint32_t nodes = 1;
  Reduction less;
};

inline MqttNodeOptions draw_shop_nodes(std::uint32_t nodes, Random& random) {
  MqttNodeOptions node{.nodes = nodes, .voters = std::min(nodes, 3U)};
  node.config.store.commit_interval_ms = random.one_in(2) ? 5 : random.one_in(2) ? 0 : 20;
  node.message_delay = Micros{1} << random.between(4, 11);
  node.disk.sync_spread = random.between(100, 10'000);
  return node;
}

/// A client that connects again, to any node, whenever it has no connection.
struct Roamer {
  MqttSession& session;
  std::string filter{};  ///< it subscribes to this on each connection
  codec::QoS qos = codec::QoS::at_least_once;
  MqttConnection* connection = nullptr;
  std::optional<std::uint32_t> subscribing{};
  Micros began = 0;

  bool is_open() const { return connection != nullptr && connection->is_open(); }
  /// Returns true if it has begun a new connection.
  bool keep_connected(Shop& shop, Random& random) {
    if (is_open()) {
      if (filter.empty()) return false;
      if (!subscribing) subscribing = connection->subscribe(filter, {.qos = qos});
      const auto answer = connection->answer(*subscribing);
      if (answer && codec::is_error(*answer)) subscribing.reset();
      return false;
    }
    if (connection != nullptr) {
      const Micros pause = connection->is_closed() ? kSecond / 4 : 5 * kSecond;
      if (shop.scheduler.now() < began + pause) return false;
      connection->abort();
    }
    subscribing.reset();
    began = shop.scheduler.now();
    connection = &shop.begin_to_connect(1 + random.below(shop.cluster.nodes.size()), session, {},
                                        random.one_in(2) ? 1 : 0);
    return true;
  }
};

/// Crashes, freezes or cuts off one node for a while. Returns when the next fault may begin.
inline Micros begin_outage(Shop& shop, const ShopOptions& options, Random& random, Stats& stats) {
  constexpr Fault kFaults[] = {Fault::kCrash, Fault::kPause, Fault::kPartition};
  const Fault fault = kFaults[random.below(options.nodes == 1 ? 1 : 3)];
  const std::uint64_t place = random.below(options.nodes);
  const Micros lasts = random.between(200, 6000) * kMillisecond;
  const Micros until = shop.scheduler.now() + lasts + kSecond;
  if (options.less.without[static_cast<std::size_t>(fault)]) return until;
  ++stats[fault];
  if (fault == Fault::kPause) {
    shop.at(place).pause(lasts);
    return until;
  }
  fault == Fault::kCrash ? shop.at(place).crash() : shop.cut_off(shop.number(place), true);
  shop.scheduler.after(lasts, [&shop, fault, place] {
    fault == Fault::kCrash ? shop.at(place).start() : shop.cut_off(shop.number(place), false);
  });
  return until;
}

inline void split_somewhere(Shop& shop, const ShopOptions& options, Random& random, Stats& stats) {
  if (options.less.without[static_cast<std::size_t>(Fault::kSplit)]) return;
  const std::uint64_t hint = random.next();
  for (const auto& node : shop.cluster.nodes)
    stats[Fault::kSplit] += node->split_inbox(hint, RangeId{hint});
}

inline Outcome outcome_of(const Shop& shop, Stats stats, bool loud) {
  if (loud) std::printf("%s\n", shop.stage.history.text().c_str());
  stats[Count::kSeeds] = 1;
  stats[Count::kEvents] = shop.scheduler.executed();
  stats[Count::kMicros] = shop.scheduler.now();
  stats[Count::kAcked] = shop.stage.history.acked;
  return {shop.violation(), stats, hash_of(shop.stage.history.text())};
}

}  // namespace skald::sim
