#include "actors/state/queue_memory.h"

#include <spdlog/spdlog.h>

#include <utility>

namespace skald::actors {

void QueueWatch::look(const QueueMemory& memory) {
  const bool full = memory.kept > (full_ ? memory.max - memory.max / 8 : memory.max);
  if (full == std::exchange(full_, full)) return;
  if (full) {
    spdlog::warn(
        "queues of sessions take {} MB of memory (node.queue_memory_bytes): messages for offline "
        "clients are dropped until there is room",
        memory.max >> 20);
  } else {
    spdlog::warn("queues of sessions have room again");
  }
}

}  // namespace skald::actors
