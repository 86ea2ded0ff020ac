// Finds connected clients that no longer get messages (mqtt/broker/session/stall_watch.h). Each is
// logged once, and counted while it is stalled.
//
// A part of the loop's broker.
#pragma once

#include <cstddef>
#include <string_view>

#include "mqtt/broker/connections/connections.h"
#include "mqtt/broker/loop/loop_state.h"
#include "mqtt/broker/session/stall_watch.h"

namespace skald::broker {

class Connection;

class StalledClients {
 public:
  StalledClients(LoopState& loop, Connections& connections)
      : loop_(loop), connections_(connections) {}

  /// Checks some of the connections, so that each is checked every StallWatch::kPeriodMs.
  void tick();
  /// Logs a stalled persistent session, together with the fetched message that it is stuck at.
  void on_fetched(Connection& connection, const MessagesFetched& fetched);
  void drop(const Connection& connection);
  std::size_t size() const { return stalled_; }

 private:
  void look_at(Connection& connection);

  LoopState& loop_;
  Connections& connections_;
  Sweep sweep_{session::StallWatch::kPeriodMs};
  std::size_t stalled_ = 0;
};

}  // namespace skald::broker
