// The order in which a loop's parts get their ticks, and finish each round.
//
// Owned by the broker.
#pragma once

#include <cstdint>

#include "mqtt/broker/assembly/broker_parts.h"
#include "mqtt/broker/assembly/input_router.h"
#include "mqtt/broker/assembly/loop_rules.h"

namespace skald::broker {

class Rounds {
 public:
  Rounds(BrokerParts& parts, LoopRules& rules, InputRouter& inputs);

  /// See Broker::tick(), Broker::end_round() and Broker::is_idle().
  void tick(std::uint64_t now_us);
  std::uint64_t end(std::uint64_t now_us, std::uint64_t node_us);
  bool is_idle() const;

 private:
  void tick_lease();
  bool needs_ticks() const;
  void flush_dirty();
  void release_publishers();

  BrokerParts& parts_;
  LoopState& loop_ = parts_.loop;
  LoopRules& rules_;
  InputRouter& inputs_;
  mqtt::TimeMs last_tick_ms_ = loop_.now_ms;
  std::uint64_t last_tick_us_ = 0;  // by the monotonic clock
  bool stood_still_ = false;        // the last tick followed a pause of the process
};

}  // namespace skald::broker
