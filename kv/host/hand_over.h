// Before a node stops, its store transfers the leadership of its ranges to other nodes. Otherwise
// all clients that use those ranges would get no acks until new leaders are elected.
//
// Other nodes learn of a new leader a little later. So the hand-over ends only when their messages
// to this store have had time to arrive.
//
// A part of a store (store.h). If another stopping node transfers a range to this store during the
// hand-over, that range is not transferred again.
#pragma once

#include <cstdint>
#include <set>

#include "kv/host/environment.h"
#include "kv/landscape/landscape.h"
#include "kv/range/store_host.h"

namespace skald::host {

/// For a store of a damaged node, on every tick: its replicas campaign last, and each leadership
/// goes to a voter in a better condition that has caught up. `others` may be null.
void yield_leaderships(range::StoreHost& host, landscape::Condition own,
                       const landscape::Landscape* others);

class HandOver {
 public:
  /// `host` is null while the store has failed.
  HandOver(const range::StoreHost* host, std::uint64_t now_ms);

  /// Call it after construction and on every tick. Returns true when the hand-over has ended,
  /// successfully or not. `others` may be null.
  bool step(range::StoreHost* host, const landscape::Landscape* others,
            const Environment& environment, std::uint64_t now_ms);

 private:
  std::set<RangeId> left_;
  const std::uint64_t until_ms_;
  std::uint64_t stays_until_ms_ = 0;
};

}  // namespace skald::host
