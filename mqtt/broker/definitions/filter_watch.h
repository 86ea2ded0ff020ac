// Finds the sinks, queues and streams that have gone silent after a change of their filter, while
// the topics of their old filter still flow (docs/internals/problems.md).
//
// A part of the loop's broker. It reads only the samples of Traffic, so it costs a publish nothing.
// Once a sample matches the new filter, this loop refutes the symptom for the whole cluster.
//
// Bounds: it remembers the declared queues and streams whose filter has changed, and compares
// samples with kWatchedMax of them for each tenant.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "config/problems/symptoms.h"
#include "mqtt/broker/loop/loop_state.h"
#include "mqtt/broker/monitoring/traffic.h"

namespace skald::broker {

class FilterWatch {
 public:
  static constexpr mqtt::TimeMs kPeriodMs = 3000;
  /// After this time, a change counts as intended.
  static constexpr mqtt::TimeMs kWatchMs = 86'400'000;
  static constexpr std::size_t kWatchedMax = 32;

  FilterWatch(LoopState& loop, const Traffic& traffic)
      : loop_(loop), traffic_(traffic), started_ms_(loop.now_ms), looked_ms_(loop.now_ms) {}

  /// Call it once a second. It appends symptoms and refutations every kPeriodMs.
  void look(std::vector<problem::Symptom>& to);

 private:
  struct Change {
    std::string filter{};
    std::string old_filter{};  // empty: the change came before this loop's start
    mqtt::TimeMs at_ms = 0;
    bool is_fed = false;  // a sample has matched `filter`
  };
  using Changes = std::map<std::string, Change>;  // by the id of the queue or stream

  Changes follow(std::string_view tenant, Changes before);
  void judge(std::string_view tenant, const Sampler& publishes, Changes& changes,
             std::vector<problem::Symptom>& to);

  LoopState& loop_;
  const Traffic& traffic_;
  const mqtt::TimeMs started_ms_;
  mqtt::TimeMs looked_ms_;
  std::map<std::string, Changes> tenants_;
};

}  // namespace skald::broker
