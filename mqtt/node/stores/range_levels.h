// Keeps all ranges of a store at the cluster's *level*, i.e. the data format version that the
// cluster uses (docs/guides/upgrades.md).
//
// The cluster's level is the highest level of any range. An operator raises the level of one range,
// and the leaders of the other ranges then do the same. No other state is needed, so the change
// completes even after a crash, a split, or the restore of a backup taken half-way through.
//
// This class is part of Service (service.h), and does no I/O.
#pragma once

#include <cstdint>
#include <functional>

#include "kv/host/store.h"
#include "mqtt/node/stores/node.h"

namespace skald::stores {

class RangeLevels {
 public:
  /// `store` and `node` must outlive this object.
  RangeLevels(host::Store& store, Node& node) : store_(store), node_(node) {}

  /// Raises the level of the cluster. The caller has checked that all nodes support the level
  /// (cluster::Cluster::check_level). The text of an error is shown to the operator.
  void raise(std::uint32_t level, std::function<void(const Status&)> done);
  /// Call this with every tick of the store. Requires: the store has not failed.
  void tick();

 private:
  host::Store& store_;
  Node& node_;
  std::uint64_t retry_ms_ = 0;
};

}  // namespace skald::stores
