// Retained messages, shared with the loops' threads.
//
// The retain store changes them under a lock, for less than a microsecond each time. A loop detects
// changes with one atomic load, and then locks for an O(1) copy. A thread that handles an actor
// message sees all changes that the store made before that message was sent.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <utility>

#include "mqtt/state/retain/snapshot.h"

namespace skald::actors {

/// The retained messages of one replica.
class SharedMessages final : public retain::Messages {
 public:
  using Messages::Messages;

  void change(std::uint64_t number, Change change) override {
    const std::lock_guard lock(mutex_);
    Messages::change(number, change);
  }
  retain::RetainSnapshot snapshot() const override {
    const std::lock_guard lock(mutex_);
    return Messages::snapshot();
  }

 private:
  mutable std::mutex mutex_;
};

/// The node's retained messages, which are those of its current replica.
class SharedRetained {
 public:
  /// Makes `messages` the current set, and lets readers see that it has changed. The retain store
  /// calls this after each change.
  void changed(const std::shared_ptr<retain::Messages>& messages) {
    if (messages != last_) {
      last_ = messages;
      const std::lock_guard lock(mutex_);
      messages_ = messages;
    }
    version_.fetch_add(1, std::memory_order_release);
  }

  /// If the messages have changed since `version`, returns a snapshot and updates `version`.
  /// Otherwise returns null.
  std::shared_ptr<const retain::RetainSnapshot> newer(std::uint64_t& version) const {
    if (version_.load(std::memory_order_acquire) == version) return nullptr;
    std::shared_ptr<const retain::Messages> messages;
    {
      const std::lock_guard lock(mutex_);
      version = version_.load(std::memory_order_acquire);
      messages = messages_;
    }
    return std::make_shared<const retain::RetainSnapshot>(messages->snapshot());
  }

 private:
  // The same pointer as messages_, so that the store's thread can compare it without the lock.
  std::shared_ptr<const retain::Messages> last_;
  std::atomic<std::uint64_t> version_{0};
  mutable std::mutex mutex_;
  std::shared_ptr<const retain::Messages> messages_;  // guarded by mutex_
};

/// The broker::RetainedWrites of one loop, in a cache line of their own. Only that loop sets them.
/// A thread that reads `done` sees the retained messages of these writes.
struct alignas(64) SharedRetainedWrites {
  std::atomic<std::uint64_t> taken{0};
  std::atomic<std::uint64_t> done{0};
};

}  // namespace skald::actors
