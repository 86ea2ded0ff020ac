// The node's table of receivers (mqtt/broker/dispatch/receivers.h), shared between the loops'
// threads.
//
// Loops and the dist store change the table under a lock, for less than a microsecond each time. A
// loop matches on its own snapshot. It checks the version with one atomic load per read burst, and
// locks only to fetch a newer snapshot. An actor that handles a message sees all changes that were
// made before the message was sent.
#pragma once

#include <atomic>
#include <cstdint>
#include <mutex>

#include "mqtt/broker/dispatch/receivers.h"

namespace skald::actors {

class SharedReceivers final : public dispatch::NodeReceivers {
 public:
  void change(Change change) override {
    const std::lock_guard lock(mutex_);
    if (change(tries_)) version_.fetch_add(1, std::memory_order_release);
  }

  void refresh(dispatch::ReceiverTries& seen, std::uint64_t& version) const override {
    if (version_.load(std::memory_order_acquire) == version) return;
    dispatch::ReceiverTries old;  // declared before the lock, so that it is freed after unlocking
    const std::lock_guard lock(mutex_);
    version = version_.load(std::memory_order_relaxed);
    old = std::exchange(seen, tries_);
  }

  std::size_t size() const override {
    const std::lock_guard lock(mutex_);
    return tries_.size();
  }

 private:
  std::atomic<std::uint64_t> version_{1};
  mutable std::mutex mutex_;
};

}  // namespace skald::actors
