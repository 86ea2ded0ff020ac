// The node's host::DiskHealth, for all of its threads.
#pragma once

#include <mutex>

#include "kv/host/disk_health.h"

namespace skald::actors {

class SharedDiskHealth {
 public:
  /// Calls `use` with the value, under a lock.
  auto with(auto use) {
    const std::lock_guard lock(mutex_);
    return use(health_);
  }
  host::DiskHealth get() const {
    const std::lock_guard lock(mutex_);
    return health_;
  }
  void note(const Status& soundness) {
    if (!soundness) with([&soundness](host::DiskHealth& health) { health.note(soundness); });
  }
  void note(const Finding& found) {
    with([&found](host::DiskHealth& health) { health.note(found); });
  }

 private:
  mutable std::mutex mutex_;
  host::DiskHealth health_;
};

}  // namespace skald::actors
