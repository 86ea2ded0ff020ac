// Tracks the operators that are waiting for a configuration reload, and the outcome of the last
// reload.
//
// Thread-safe. The main thread performs the reloads.
#pragma once

#include <cstddef>
#include <functional>
#include <mutex>
#include <utility>
#include <vector>

#include "mqtt/operations/admin/reload_outcome.h"

namespace skald::actors {

class ReloadStatus {
 public:
  static constexpr std::size_t kRequestersMax = 64;

  using Outcome = admin::ReloadOutcome;
  struct Requester {
    admin::Question command;                   ///< ReloadFiles or ReadFiles
    std::function<void(admin::Answer)> reply;  ///< runs on the main thread
  };

  /// Returns false if kRequestersMax requesters are already waiting.
  bool ask(Requester requester) {
    const std::lock_guard lock(mutex_);
    if (requesters_.size() == kRequestersMax) return false;
    requesters_.push_back(std::move(requester));
    return true;
  }
  std::vector<Requester> take_requesters() {
    const std::lock_guard lock(mutex_);
    return std::exchange(requesters_, {});
  }

  void set(Outcome outcome) {
    const std::lock_guard lock(mutex_);
    outcome_ = std::move(outcome);
  }
  Outcome outcome() const {
    const std::lock_guard lock(mutex_);
    return outcome_;
  }

 private:
  mutable std::mutex mutex_;
  std::vector<Requester> requesters_;
  Outcome outcome_;
};

}  // namespace skald::actors
