// Tells what the replicas of one store are good for: pure functions of its ranges.
#pragma once

#include <cstdint>

#include "kv/range/store_host.h"

namespace skald::host {

/// The replicas here may answer matches for every key.
bool serves_all(range::StoreHost& host, std::uint64_t now_us);
/// There is a replica here for every key.
bool holds_all(const range::StoreHost& host);
/// The replica may believe that it leads, though its process stood still and there is a new leader.
/// True: a quorum has followed it within the last second.
bool leads_surely(const range::Range& range, std::uint64_t now_us);
/// For a store without others.
bool leads_all(const range::StoreHost& host);

}  // namespace skald::host
