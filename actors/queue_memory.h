// The part of this machine's memory that the queues of all sessions may take.
//
// A kept session's messages are on disk, and a few bytes of each in memory; without a data
// directory all of them is. Inbox ranges tell what they hold twenty times a second, so a burst may
// pass the limit by what arrives meanwhile. Above it only connected sessions with a short queue get
// messages (inbox::Insert::only_passing). Sessions that end with their connection queue on their
// loop, which has its part of as much again (session::Workspace::queued_bytes_max).
#pragma once

#include <atomic>
#include <cstdint>

namespace skald::actors {

struct QueueMemory {
  std::uint64_t max = 0;  // set before any actor runs
  std::atomic<std::uint64_t> kept{0};

  bool full() const { return kept.load(std::memory_order_relaxed) > max; }
};

/// Tells operators when the queues are full, and when they have room again.
class QueueWatch {
 public:
  /// Five times a second.
  void look(const QueueMemory& memory);

 private:
  bool full_ = false;
};

}  // namespace skald::actors
