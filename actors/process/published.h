// An immutable snapshot that one thread publishes and many read. Publishing replaces a single
// pointer.
//
// Readers keep their own shared_ptr and compare versions, with one atomic load, to see if there is
// a newer snapshot. Only then do they take the lock. A thread that acts on a message sees
// everything that the sender published before it sent the message.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>

namespace skald::actors {

template <class T>
class Published {
 public:
  void publish(std::shared_ptr<const T> next) {
    const std::lock_guard lock(mutex_);
    current_ = std::move(next);
    version_.fetch_add(1, std::memory_order_release);
  }

  /// If there is a snapshot newer than `version`, returns it and updates `version`. Otherwise
  /// returns null.
  std::shared_ptr<const T> newer(std::uint64_t& version) const {
    if (version_.load(std::memory_order_acquire) == version) return nullptr;
    const std::lock_guard lock(mutex_);
    version = version_.load(std::memory_order_relaxed);
    return current_;
  }
  /// Returns the latest snapshot, or null if none has been published yet.
  std::shared_ptr<const T> newest() const {
    std::uint64_t none = 0;
    return newer(none);
  }

 private:
  std::atomic<std::uint64_t> version_{0};
  mutable std::mutex mutex_;
  std::shared_ptr<const T> current_;
};

}  // namespace skald::actors
