// The states of all sinks of a node, for its metrics and for operators.
#pragma once

#include <map>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "actors/operations/integrations.h"

namespace skald::actors {

/// Holds the state that each sink has last reported. Thread-safe.
class SinkStatus {
 public:
  void set(const admin::SinkInfo& sink) {
    const std::lock_guard lock(mutex_);
    sinks_[sink.name] = sink;
  }
  void drop(const std::string& name) {
    const std::lock_guard lock(mutex_);
    sinks_.erase(name);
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
};

}  // namespace skald::actors
