// The stats of all bridges of a node, for its metrics and its status.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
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
  std::uint64_t sent_set_aside = 0;
  std::uint64_t received_set_aside = 0;
  std::uint64_t sent_stuck = 0;  // 1 if sending is stuck, otherwise 0
  std::uint64_t received_stuck = 0;
  std::vector<std::string> troubles{};  // current problems, worded for operators
  std::string remote_text{};            // bridge::Bridge::remote_text()
};

/// Holds the latest stats of each bridge, and records which node runs the bridges. Thread-safe.
class BridgeStatus {
 public:
  void set(const std::string& bridge, const BridgeStats& stats) {
    const std::lock_guard lock(mutex_);
    stats_[bridge] = stats;
  }
  void drop(const std::string& bridge) {
    const std::lock_guard lock(mutex_);
    stats_.erase(bridge);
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

  /// The names of all bridges as "/a/b/", to be sent to the other nodes.
  std::string names() const {
    const std::lock_guard lock(mutex_);
    std::string all(1, '/');
    for (const auto& [name, stats] : stats_) all.append(name).push_back('/');
    return all;
  }
  /// Records which node runs the cluster's bridges. If it is another node, `node` is its name, and
  /// `names` lists the bridges configured there, in the format of names().
  void set_runner(bool is_here, std::string node, std::string names) {
    const std::lock_guard lock(mutex_);
    run_here_ = is_here;
    runner_ = std::move(node);
    names_of_runner_ = std::move(names);
  }
  bool run_here() const { return run_here_; }
  /// Returns the name of the node that runs the cluster's bridges, if that is another node whose
  /// configuration lacks `bridge`. In all other cases, returns an empty string.
  std::string runner_without(const std::string& bridge) const {
    const std::lock_guard lock(mutex_);
    const bool knows = names_of_runner_.find('/' + bridge + '/') != std::string::npos;
    return knows ? std::string() : runner_;
  }

 private:
  mutable std::mutex mutex_;
  std::atomic<bool> run_here_{false};
  std::string runner_;
  std::string names_of_runner_;
  std::map<std::string, BridgeStats> stats_;
};

}  // namespace skald::actors
