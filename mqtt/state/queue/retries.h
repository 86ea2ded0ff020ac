// Decides what a failed delivery costs its message (docs/guides/queues.md).
//
// A try is *charged* only on evidence: a negative ack, an ack timeout, or the end of a connection
// that had only this message, as its first. Any other end of a connection makes its messages
// *suspects*, which the assignment then sends alone (assignment.h). A suspect that was alone, but
// not the first, is kept for a new consumer, so that a busy queue gets its evidence, too.
//
// Each function gives a claimed message back to the backlog.
#pragma once

#include <algorithm>
#include <cstdint>

#include "mqtt/state/queue/backlog.h"
#include "mqtt/state/queue/guards.h"

namespace skald::queue {

/// Pauses double up to this, unless the first one is longer.
inline constexpr std::uint64_t kLongestPauseMs = 300'000;
/// How long a suspect is first kept for a new consumer. A worker that crashed restarts in that
/// time.
inline constexpr std::uint64_t kAwaitConsumerMs = 5'000;
/// A suspect that has seen this many connections end always goes alone. Otherwise it does only as a
/// consumer's first message.
inline constexpr std::uint32_t kAloneFromEnds = 2;

inline std::uint64_t pause_ms(std::uint64_t first_ms, std::uint32_t doublings) {
  return std::max(first_ms, std::min(first_ms << std::min(doublings, 16U), kLongestPauseMs));
}

/// `has_ended`: the evidence is the end of the connection.
inline void charge(Backlog& backlog, const Settings& settings, Offset offset, bool has_ended,
                   std::uint64_t now_ms) {
  Returned& history = backlog.give_back(offset);
  history.is_suspect = has_ended;
  history.ends = has_ended ? history.ends + 1 : 0;
  if (++history.tries >= settings.max_deliveries && settings.max_deliveries != 0)
    return backlog.give_up(offset, Reason::max_deliveries);
  if (settings.retry_delay_s == 0 || !SKALD_GUARD(Guard::kRetryPaused)) return;
  backlog.set_aside(
      offset, Returned::Awaits::time,
      now_ms + pause_ms(std::uint64_t{1000} * settings.retry_delay_s, history.tries - 1));
}

inline void suspect(Backlog& backlog, Offset offset, bool was_alone, std::uint64_t now_ms) {
  Returned& history = backlog.give_back(offset);
  history.is_suspect = true;
  ++history.ends;
  if (!was_alone) return;
  const std::uint32_t doublings = history.ends - std::min(history.ends, kAloneFromEnds + 1);
  backlog.set_aside(offset, Returned::Awaits::new_consumer,
                    now_ms + pause_ms(kAwaitConsumerMs, doublings));
}

}  // namespace skald::queue
