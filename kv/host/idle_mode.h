// Idle mode: a store without work ticks more slowly, and batches its heartbeats with other frames.
// Wakeups are the main cost of an idle node.
//
// A part of a store (store.h). The times are in kv/timing.h.
#pragma once

#include <cstdint>

#include "kv/host/environment.h"
#include "kv/host/ready.h"
#include "kv/timing.h"

namespace skald::host {

/// True if the packet has only the keep-alive traffic that an idle range sends all the time.
bool is_routine(const range::Packet& packet);

class IdleMode {
 public:
  IdleMode(bool alone, const Environment& environment, Ready& ready)
      : alone_(alone), environment_(environment), ready_(ready) {}

  bool is_on() const { return is_on_; }
  /// Call it at the end of a tick. `may_idle` is true if the store has nothing to do except send
  /// keep-alive traffic.
  void tick(bool may_idle);
  /// Returns the number of ticks that idle mode skipped during `slept_ms`, so that Raft can catch
  /// up on them. Ticks missed because the process was stalled are not included.
  std::uint64_t ticks_left_out(std::uint64_t slept_ms) const;
  /// Requests a tick at node time `due_ms`. Not needed in a cluster, which ticks often enough.
  void tick_for(std::uint64_t due_ms, std::uint64_t wall_ms);

  /// Records that the store has written to its log. The next tick then ends idle mode.
  void note_work() { quiet_ticks_ = 0; }
  /// Call it for each request. Returns true if that has ended idle mode.
  bool wake();
  /// Call it for each incoming packet that has only keep-alive traffic (see is_routine()).
  void heard(const range::Packet& packet);
  /// Wraps the packet in a frame and chooses its channel. Also sets Packet::idle if the receiver
  /// may delay its answer. `lease_left_us` is the time left on this store's serve lease, or ~0
  /// without a lease.
  Frame frame_for(range::Packet packet, std::uint64_t lease_left_us) const;

 private:
  void set(bool on);

  const bool alone_;
  const Environment& environment_;
  Ready& ready_;
  bool is_on_ = false;
  std::uint64_t period_ms_ = timing::kTickMs;
  // Ticks since the last request, log write or non-routine packet, capped at timing::kIdleTicks.
  std::uint32_t quiet_ticks_ = 0;
  // Another store is waiting for our answers, so send them without delay for this many more ticks.
  std::uint32_t awaited_ticks_ = 0;
};

}  // namespace skald::host
