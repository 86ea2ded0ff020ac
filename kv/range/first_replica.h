// Builds the initial log and data records for the first replica of a new range.
#pragma once

#include "kv/range/descriptor.h"
#include "kv/store/data_types.h"
#include "kv/store/log_types.h"

namespace skald::range {

struct FirstReplica {
  /// A new range starts as if it had installed a snapshot at index 1, term 1. Replicas that join
  /// later therefore need a snapshot, which tells them the initial configuration.
  static constexpr store::Applied kApplied{1, 1};

  store::ReplicaRecord record;
  store::ReplicaWrite log;
};

/// Builds the initial records for the replica on `store`.
/// Requires: `descriptor` lists a replica on `store`, and both spaces are newly allocated in the
/// data store.
FirstReplica first_replica(const Descriptor& descriptor, StoreId store, store::StoreNumber number,
                           store::Space space, store::Space local_space);

}  // namespace skald::range
