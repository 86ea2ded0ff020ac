// Clients that are connected and get nothing any more (mqtt/session/stall_watch.h): told once, and
// counted while they are so.
//
// A part of the loop's broker.
#pragma once

#include <cstddef>
#include <string_view>

#include "mqtt/broker/connections.h"
#include "mqtt/broker/loop_state.h"
#include "mqtt/session/stall_watch.h"

namespace skald::broker {

class Connection;

class DeafClients {
 public:
  DeafClients(LoopState& loop, Connections& connections) : loop_(loop), connections_(connections) {}

  /// Looks at a part of the connections, so that each has its turn every StallWatch::kPeriodMs.
  void tick();
  /// The message that a kept session waits behind, which only its inbox knows.
  void on_fetched(Connection& actor, const MessagesFetched& fetched);
  void drop(const Connection& actor);
  std::size_t size() const { return deaf_; }

 private:
  void look_at(Connection& actor);

  LoopState& loop_;
  Connections& connections_;
  Patrol patrol_{session::StallWatch::kPeriodMs};
  std::size_t deaf_ = 0;
};

}  // namespace skald::broker
