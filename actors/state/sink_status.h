// The states of all sinks of a node, for its metrics and for operators.
#pragma once

#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "mqtt/operations/admin/operations/integrations.h"

namespace skald::actors {

/// Holds the state that each sink has last reported. Thread-safe.
class SinkStatus {
 public:
  void set(const admin::SinkInfo& sink) {
    const std::lock_guard lock(mutex_);
    if (!erased_.contains(sink.name)) sinks_[sink.name] = sink;
  }
  void drop(const std::string& name) {
    const std::lock_guard lock(mutex_);
    sinks_.erase(name);
    skips_.erase(name);
  }
  /// Asks the tenant's sinks to drop their copies of messages. What quotes one is gone at once,
  /// because a sink may be waiting for its target.
  void erased(const std::string& tenant) {
    const std::lock_guard lock(mutex_);
    for (auto& [name, sink] : sinks_) {
      if (sink.tenant != tenant) continue;
      erased_.insert(name);
      sink.remote_text = sink.blocked_id = sink.blocked_topic = sink.without_birth_topic = "";
    }
  }
  /// True if the sink has been asked so. With `takes`, it does that now.
  bool is_erased(const std::string& name, bool takes) {
    const std::lock_guard lock(mutex_);
    return takes ? erased_.erase(name) > 0 : erased_.contains(name);
  }
  /// Asks the sink to skip the message that blocks it, and returns its state. Absent if no message
  /// blocks it on this node.
  std::optional<admin::SinkInfo> ask_to_skip(const std::string& name) {
    const std::lock_guard lock(mutex_);
    const auto found = sinks_.find(name);
    if (found == sinks_.end() || found->second.blocked_id.empty()) return std::nullopt;
    skips_[name] = found->second.blocked_id;
    return found->second;
  }
  /// The id of the message that the sink has been asked to skip since the last call; empty: none.
  std::string take_skip(const std::string& name) {
    const std::lock_guard lock(mutex_);
    const auto skip = skips_.extract(name);
    return skip ? skip.mapped() : "";
  }
  /// All sinks, sorted by name. The lag is not filled in, because only the leader of a sink's queue
  /// knows it.
  std::vector<admin::SinkInfo> all() const {
    const std::lock_guard lock(mutex_);
    std::vector<admin::SinkInfo> all;
    for (const auto& [name, sink] : sinks_) all.push_back(sink);
    return all;
  }

 private:
  mutable std::mutex mutex_;
  std::map<std::string, admin::SinkInfo> sinks_;
  std::map<std::string, std::string> skips_;  // message ids, by sink
  std::set<std::string> erased_;
};

}  // namespace skald::actors
