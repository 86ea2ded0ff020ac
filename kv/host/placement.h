// The ranges of one kind, wherever they are, and the stores that lead them.
//
// A part of a store (store.h). It learns from the replicas here and from announcements.
#pragma once

#include <memory>
#include <utility>

#include "kv/landscape/landscape.h"
#include "kv/range/store_host.h"
#include "kv/route/route_table.h"

namespace skald::host {

class Placement {
 public:
  /// True if the descriptor was new.
  bool learn(const range::Descriptor& range) { return known_.learn(range); }
  void see(std::shared_ptr<const landscape::Landscape> others) { others_ = std::move(others); }

  const route::RouteTable& known() const { return known_; }
  /// Null until the first announcement.
  const landscape::Landscape* others() const { return others_.get(); }

  /// The replica `here`, if there is one, knows best; then the announcements; otherwise `guess`.
  range::StoreId leader_of(RangeId id, const range::Range* here, range::StoreId guess) const;
  /// Or may do so, as far as this store knows.
  bool leads_any(range::StoreId store, range::StoreHost& here) const;
  /// Every key is in a range that has a leader.
  bool all_led() const;

 private:
  route::RouteTable known_;
  std::shared_ptr<const landscape::Landscape> others_;
};

}  // namespace skald::host
