// Disconnects clients so that they move to other nodes: for a drain, a rebalancing, a lost lease,
// or the stop of the node. Only the stop closes the node's own clients.
//
// A part of the loop's broker.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

#include "mqtt/broker/connections/connections.h"
#include "mqtt/broker/connections/drain.h"
#include "mqtt/broker/loop/lease_barrier.h"

namespace skald::broker {

class Evacuation {
 public:
  Evacuation(LoopState& loop, Connections& connections, const LeaseBarrier& lease, Drain& drain)
      : loop_(loop), connections_(connections), lease_(lease), drain_(drain) {}

  /// Disconnects the clients that are due for the drain, or all if the lease is lost. Continues a
  /// stop; `awaits_wills` tells whether a client that was sent away still waits for its will.
  void tick(bool awaits_wills);
  /// For these three, see the functions of Broker.
  void send_away(std::size_t count, const char* why);
  MovedClients move_clients(std::size_t count, std::string_view server);
  void stop();
  /// The time of stop(); absent before it.
  std::optional<mqtt::TimeMs> stopped_ms() const { return stopped_ms_; }

 private:
  void end_subscribers(bool awaits_wills);

  LoopState& loop_;
  Connections& connections_;
  const LeaseBarrier& lease_;
  Drain& drain_;
  std::optional<mqtt::TimeMs> stopped_ms_;
  bool is_past_wills_ = false;
};

}  // namespace skald::broker
