// The node's host::DiskHealth, for all of its threads.
#pragma once

#include <atomic>
#include <mutex>

#include "kv/host/disk_health.h"

namespace skald::actors {

class SharedDiskHealth {
 public:
  /// Calls `use` with the value, under a lock. It must leave `rollback` to note().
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
    const std::lock_guard lock(mutex_);
    health_.note(found);
    is_apart_ = health_.is_apart();
  }
  bool is_apart() const { return is_apart_; }

 private:
  mutable std::mutex mutex_;
  host::DiskHealth health_;
  std::atomic<bool> is_apart_ = false;  // as in health_
};

}  // namespace skald::actors
