// Closes a connection whose ack is overdue because a range does not answer
// (docs/reference/waits.md). The client then reconnects and retries. Sending a refusal instead
// would be wrong, because the command may still be committed.
//
// A part of the loop's broker.
#pragma once

#include <cstdint>

#include "mqtt/broker/connections/connections.h"
#include "mqtt/broker/loop/loop_state.h"

namespace skald::broker {

class OverdueAnswers {
 public:
  /// Each connection is checked once in this period.
  static constexpr std::uint64_t kPeriodMs = 5000;
  /// The timeout for an ack. It is raised to at least twice `mqtt.slow_receiver_timeout_ms`,
  /// because back-pressure may delay a publish on purpose.
  static constexpr std::uint64_t kTimeoutMs = 10'000;

  OverdueAnswers(LoopState& loop, Connections& connections)
      : loop_(loop), connections_(connections) {}

  void tick();

 private:
  void look_at(Connection& client);

  LoopState& loop_;
  Connections& connections_;
  Sweep sweep_{kPeriodMs};
  // The number of ticks so far. Timeouts are measured in ticks, so that they do not advance while
  // the process is paused.
  std::uint32_t ticks_ = 0;
};

}  // namespace skald::broker
