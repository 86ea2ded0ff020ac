// Clients that are connected and get nothing any more (mqtt/session/stall_watch.h): told once, and
// counted while they are so.
//
// A part of the loop's broker.
#pragma once

#include <cstddef>
#include <string_view>

#include "mqtt/broker/connections/connections.h"
#include "mqtt/broker/loop_state.h"
#include "mqtt/session/stall_watch.h"

namespace skald::broker {

class Connection;

class StalledClients {
 public:
  StalledClients(LoopState& loop, Connections& connections)
      : loop_(loop), connections_(connections) {}

  /// Looks at a part of the connections, so that each has its turn every StallWatch::kPeriodMs.
  void tick();
  /// The message that a kept session waits behind, which only its inbox knows.
  void on_fetched(Connection& connection, const MessagesFetched& fetched);
  void drop(const Connection& connection);
  std::size_t size() const { return stalled_; }

 private:
  void look_at(Connection& connection);

  LoopState& loop_;
  Connections& connections_;
  Patrol patrol_{session::StallWatch::kPeriodMs};
  std::size_t stalled_ = 0;
};

}  // namespace skald::broker
