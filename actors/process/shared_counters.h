// Thread-safe access to the counters that detect an outdated data directory (gossip/counters.h).
// The RPC thread exchanges them with other nodes; the main thread increments and stores them
// (cluster/membership.h).
#pragma once

#include <atomic>
#include <mutex>
#include <string>
#include <utility>

#include "gossip/counters.h"

namespace skald::actors {

class SharedCounters {
 public:
  gossip::Counters get() const {
    const std::lock_guard lock(mutex_);
    return counters_;
  }
  /// Calls `change` with a mutable reference to the counters, while holding the lock.
  template <class Change>
  void change(Change change) {
    const std::lock_guard lock(mutex_);
    change(counters_);
  }

  /// Marks this node's directory as outdated. `proof` explains why to the operator.
  void set_outdated(std::string proof) {
    const std::lock_guard lock(mutex_);
    proof_ = std::move(proof);
  }
  /// Returns the reason why this node's data directory is outdated, or an empty string if none is
  /// new.
  std::string take_outdated() {
    const std::lock_guard lock(mutex_);
    return std::exchange(proof_, {});
  }

  /// Passes the latest gossip::Verdict::clones on, once.
  void set_clones(std::string text) {
    const std::lock_guard lock(mutex_);
    clones_ = std::move(text);
  }
  std::string take_clones() {
    const std::lock_guard lock(mutex_);
    return std::exchange(clones_, {});
  }
  std::atomic<bool> has_met_original = false;  ///< see gossip::Verdict::must_end

 private:
  mutable std::mutex mutex_;
  gossip::Counters counters_;
  std::string proof_;
  std::string clones_;
};

}  // namespace skald::actors
