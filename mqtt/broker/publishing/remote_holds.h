// Back-pressure between nodes. When a subscriber cannot keep up, its publishers on other nodes are
// paused, just like local ones (mqtt/broker/dispatch/back_pressure.h). All other traffic between
// the nodes continues.
//
// A part of the loop's broker. It sends other nodes lists of the publishers that they must pause.
// It also receives such lists, and pauses the local publishers on them. A list expires if it is not
// repeated within timing::kStuckUs, or if its sender stops responding.
//
// Bound: one list of local sessions per remote loop.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "mqtt/broker/loop/loop_state.h"

namespace skald::broker {

class RemoteHolds {
 public:
  explicit RemoteHolds(LoopState& loop) : loop_(loop) {}

  void on_list(const wire::HeldList& list);
  void tick(std::uint64_t now_us);
  /// Tells other nodes which publishers to pause, if that has changed. Call this at the end of a
  /// round.
  void flush() {
    if (loop_.dispatch.back_pressure().take_news()) tell();
  }

 private:
  struct Held {
    std::vector<dispatch::PausePtr> pauses;
    std::uint64_t heard_us = 0;
  };

  void tell();

  LoopState& loop_;
  // The local publishers that are paused at the request of a remote loop, keyed by that loop's node
  // and index.
  std::map<std::pair<NodeId, std::uint16_t>, Held> held_;
  // The remote loops whose latest list from us names at least one publisher to pause.
  std::set<std::pair<LivenessEpoch, std::uint16_t>> told_;
  std::uint64_t now_us_ = 0;
};

}  // namespace skald::broker
