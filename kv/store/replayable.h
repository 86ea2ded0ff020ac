// Checks at startup that a replica's data and log are consistent.
#pragma once

#include <optional>
#include <string>

#include "config/base/result.h"
#include "kv/store/data_types.h"
#include "kv/store/log_types.h"

namespace skald::store {

/// Checks that the log reaches back to the data's applied index, which counts as 0 if `data` is
/// absent. A gap means that flushed data has been lost, which is damage.
Status check_replayable(const ReplicaKey& who, const std::string& store_name, const ReplicaLog& log,
                        const std::optional<Applied>& data);

}  // namespace skald::store
