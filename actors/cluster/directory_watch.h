// Keeps the counters of gossip/counters.h in the data directory, and keeps a node from running on
// a directory that has turned out to be outdated. Nothing is deleted: when several nodes were
// rolled back, an outdated directory may be the best that is left.
//
// Used from the main thread only, by a node with a `[cluster]` section.
#pragma once

#include <cstdint>

#include "actors/node_state.h"
#include "config/base/result.h"
#include "kv/store/data_directory.h"

namespace skald::actors {

class DirectoryWatch {
 public:
  /// Both outlive it.
  DirectoryWatch(NodeState& node, store::DataDirectory& data) : node_(node), data_(data) {}

  /// Call it before the network opens. An Error is for the operator: the node must not start.
  Status open();
  /// Call it several times a second. An Error is for the operator: the node must end at once.
  Status look();

 private:
  Error outdated(const std::string& proof) const;
  bool write(const gossip::Counters& counters, const char* state);

  NodeState& node_;
  store::DataDirectory& data_;
  gossip::Counters written_;
  std::uint64_t count_at_us_ = 0;  // by Clock::monotonic_us()
  std::uint64_t retry_at_us_ = 0;  // after a write that failed
};

}  // namespace skald::actors
