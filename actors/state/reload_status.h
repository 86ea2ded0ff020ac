// Tracks the operators that are waiting for a configuration reload, and the outcome of the last
// reload.
//
// Thread-safe. The main thread performs the reloads.
#pragma once

#include <cstddef>
#include <functional>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

namespace skald::actors {

class ReloadBoard {
 public:
  static constexpr std::size_t kAskersMax = 64;

  struct Outcome {
    std::string digest;  ///< digest of the files in effect; see actors/process/watched_files.h
    std::string error;   ///< why the last reload failed; empty if it succeeded
    std::vector<std::string> needs_restart;  ///< changed settings that apply only after a restart
  };
  /// A callback that gets the outcome of a reload. It runs on the main thread.
  using Asker = std::function<void(const Outcome&)>;

  /// Requests a reload, after which `asker` is called. Returns false if kAskersMax askers are
  /// already waiting.
  bool ask(Asker asker) {
    const std::lock_guard lock(mutex_);
    if (askers_.size() == kAskersMax) return false;
    askers_.push_back(std::move(asker));
    return true;
  }
  std::vector<Asker> take_askers() {
    const std::lock_guard lock(mutex_);
    return std::exchange(askers_, {});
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
  std::vector<Asker> askers_;
  Outcome outcome_;
};

}  // namespace skald::actors
