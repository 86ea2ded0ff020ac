// The stats of all bridges of a node, for its metrics and its status.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace skald::actors {

struct BridgeStats {
  bool up = false;
  std::uint64_t connects = 0;
  std::uint64_t sent = 0;  // messages to the other broker
  std::uint64_t received = 0;
  std::uint64_t sent_dropped = 0;
  std::uint64_t received_dropped = 0;
  std::uint64_t dead_letters = 0;
  std::uint64_t sent_set_aside = 0;
  std::uint64_t received_set_aside = 0;
  std::uint64_t sent_stuck = 0;  // 1 if sending is stuck, otherwise 0
  std::uint64_t received_stuck = 0;
  std::vector<std::string> troubles{};  // current problems, worded for operators
  std::string remote_text{};            // bridge::Bridge::remote_text()
  std::string tenant{};
};

/// Holds the latest stats of each bridge, and the names of those on other nodes. Thread-safe.
class BridgeStatus {
 public:
  void set(const std::string& bridge, const BridgeStats& stats) {
    const std::lock_guard lock(mutex_);
    if (!erased_.contains(bridge)) stats_[bridge] = stats;
  }
  void drop(const std::string& bridge) {
    const std::lock_guard lock(mutex_);
    stats_.erase(bridge);
  }
  /// Like SinkStatus::erased().
  void erased(const std::string& tenant) {
    const std::lock_guard lock(mutex_);
    for (auto& [name, stats] : stats_) {
      if (stats.tenant != tenant) continue;
      erased_.insert(name);
      stats.troubles.clear();
      stats.remote_text.clear();
    }
  }
  bool take_erased(const std::string& bridge) {
    const std::lock_guard lock(mutex_);
    return erased_.erase(bridge) > 0;
  }
  std::map<std::string, BridgeStats> all() const {
    const std::lock_guard lock(mutex_);
    return stats_;
  }
  /// The troubles of all bridges, each prefixed with its bridge's name.
  std::vector<std::string> troubles() const {
    const std::lock_guard lock(mutex_);
    std::vector<std::string> all;
    for (const auto& [name, stats] : stats_) {
      for (const std::string& what : stats.troubles) all.push_back(name + ": " + what);
    }
    return all;
  }

 private:
  mutable std::mutex mutex_;
  std::map<std::string, BridgeStats> stats_;
  std::set<std::string> erased_;
};

}  // namespace skald::actors
