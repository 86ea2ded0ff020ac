// Before a node stops, its store asks others to lead its ranges. Otherwise their clients, on all
// nodes, would get no acks until new leaders are elected.
//
// A part of a store (store.h). A leadership that comes meanwhile, from another node that stops,
// stays here.
#pragma once

#include <cstdint>
#include <set>

#include "kv/range/store_host.h"

namespace skald::host {

class HandOver {
 public:
  /// `host` is null while the store has failed.
  HandOver(const range::StoreHost* host, std::uint64_t now_ms);

  /// To be called at once and on every tick. True: it is over, whether it has worked or not.
  bool step(range::StoreHost* host, std::uint64_t now_ms);

 private:
  std::set<RangeId> left_;
  const std::uint64_t until_ms_;
};

}  // namespace skald::host
