// Combines writes of the log, so that they share one sync. Pure functions.
#pragma once

#include <cstddef>

#include "kv/store/log_types.h"

namespace skald::store {

/// The bytes that `set` counts towards the limit of a group commit.
std::size_t weight(const WriteSet& set);
/// Merges `more` into `set`. A WriteSet holds only one ReplicaWrite per replica, so this returns
/// false if two writes to the same replica cannot be combined.
bool merge(WriteSet& set, WriteSet& more);

}  // namespace skald::store
