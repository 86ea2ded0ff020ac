// Idle mode: a store without work ticks more slowly, and lets its signs of life travel with other
// frames. Wakeups are most of what an idle node costs.
//
// A part of a store (store.h). The times are in kv/timing.h.
#pragma once

#include <cstdint>

#include "kv/host/environment.h"
#include "kv/host/ready.h"
#include "kv/timing.h"

namespace skald::host {

/// Nothing but signs of life, which an idle range sends all the time.
bool is_routine(const range::Packet& packet);

class IdleMode {
 public:
  IdleMode(bool alone, const Environment& environment, Ready& ready)
      : alone_(alone), environment_(environment), ready_(ready) {}

  bool is_on() const { return is_on_; }
  /// The end of a tick. `may_idle`: only signs of life depend on ticks.
  void tick(bool may_idle);
  /// Raft counts ticks, also those that were left out in so long a sleep; but not those of a stall.
  std::uint64_t ticks_left_out(std::uint64_t slept_ms) const;
  /// Something falls due at that node time. A cluster ticks often enough anyway.
  void tick_for(std::uint64_t due_ms, std::uint64_t wall_ms);

  /// Something was written. The next tick ends idle mode.
  void note_work() { quiet_ticks_ = 0; }
  /// Something is asked. True if this has ended idle mode.
  bool wake();
  /// A routine packet has come.
  void heard(const range::Packet& packet);
  /// Chooses the channel, and tells the receiver whether its answer is awaited. `lease_left_us`:
  /// of this store's serve lease; ~0 if it has none.
  Frame frame_for(range::Packet packet, std::uint64_t lease_left_us) const;

 private:
  void set(bool on);

  const bool alone_;
  const Environment& environment_;
  Ready& ready_;
  bool is_on_ = false;
  std::uint64_t period_ms_ = timing::kTickMs;
  std::uint32_t quiet_ticks_ = 0;    // since something was asked, written or heard
  std::uint32_t awaited_ticks_ = 0;  // for so many more, another store waits for answers
};

}  // namespace skald::host
