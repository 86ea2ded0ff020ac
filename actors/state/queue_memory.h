// Tracks and limits the memory that the message queues of all sessions use on this node.
//
// Messages for persistent sessions are on disk, and take only a few bytes of memory each. Without a
// data directory they are entirely in memory. Inbox ranges report their usage periodically, so a
// burst may overshoot the limit. Above the limit, only connected sessions with a short queue get
// messages (inbox::Insert::only_passing).
//
// Messages for transient sessions are queued on the loops. They have a separate budget of the same
// size, which is divided among the loops (session::Workspace::queued_bytes_max).
#pragma once

#include <atomic>
#include <cstdint>

namespace skald::actors {

struct QueueMemory {
  std::uint64_t max = 0;  // the limit in bytes; set before any actor runs
  std::atomic<std::uint64_t> kept{0};

  bool full() const { return kept.load(std::memory_order_relaxed) > max; }
};

/// Tells operators when the queues are full, and when they have room again.
class QueueWatch {
 public:
  /// Logs a line if the queues have become full or have room again. Call it five times a second.
  void look(const QueueMemory& memory);

 private:
  bool full_ = false;
};

}  // namespace skald::actors
