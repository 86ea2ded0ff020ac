// Routes that come back after a takeover by force.
//
// A connection that takes a session by force does not wait until the earlier one has closed
// (mqtt/inbox/arrival.h). A SUBSCRIBE of the earlier one may still be under way, and add its route
// after the client has unsubscribed by the new one. So the new connection's node removes such
// routes once more when the earlier connection is gone, or after kWaitMs: by then the liveness
// epoch of a node that does not answer has ended, and dist takes nothing of it any more.
//
// A part of the loop's broker. Bounds: for each session that was taken by force within kWaitMs, the
// subscriptions that it had then.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <deque>
#include <utility>
#include <vector>

#include "mqtt/broker/loop_state.h"

namespace skald::broker {

class LateRoutes {
 public:
  static constexpr mqtt::TimeMs kWaitMs = 10'000;

  explicit LateRoutes(LoopState& loop) : loop_(loop) {}

  /// `session` was taken by force, and the earlier connection is not known to be closed.
  void taken(std::uint64_t session) {
    if (removed_.try_emplace(session).second) due_.emplace_back(loop_.now_ms + kWaitMs, session);
  }
  /// The session removes the route of a subscription that an earlier connection has made.
  void removed(std::uint64_t session, const RouteRequest& removal) {
    const auto found = removed_.find(session);
    if (found == removed_.end()) return;
    found->second.push_back(removal);
    found->second.back().token = 0;  // nobody waits for the second one
  }
  /// The earlier connection is closed, and all that it has asked for is done.
  void previous_gone(std::uint64_t session) {
    const auto found = removed_.find(session);
    if (found == removed_.end()) return;
    for (RouteRequest& one : found->second) loop_.ready.route_requests.push_back(std::move(one));
    removed_.erase(found);
  }
  void tick() {
    for (; !due_.empty() && due_.front().first <= loop_.now_ms; due_.pop_front()) {
      previous_gone(due_.front().second);
    }
  }

 private:
  LoopState& loop_;
  absl::flat_hash_map<std::uint64_t, std::vector<RouteRequest>> removed_;  // by session
  std::deque<std::pair<mqtt::TimeMs, std::uint64_t>> due_;                 // oldest first
};

}  // namespace skald::broker
