// The drops that stores and bridges have counted, until the monitor takes them.
#pragma once

#include <mutex>
#include <utility>

#include "mqtt/state/drops.h"

namespace skald::actors {

/// Owned by the node. Thread-safe; callers gather their drops, and add them about once a second.
class SharedDrops {
 public:
  void add(std::string_view tenant, mqtt::Drop reason, std::uint64_t count) {
    const std::lock_guard lock(mutex_);
    drops_.add(tenant, reason, count);
  }
  void take_from(mqtt::DropsByTenant& other) {
    const std::lock_guard lock(mutex_);
    drops_.take_from(other);
  }
  mqtt::DropsByTenant take() {
    const std::lock_guard lock(mutex_);
    return std::exchange(drops_, {});
  }

 private:
  std::mutex mutex_;
  mqtt::DropsByTenant drops_;
};

}  // namespace skald::actors
