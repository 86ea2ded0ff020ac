#include "kv/landscape/landscape.h"

#include <algorithm>

namespace skald::landscape {

bool Landscape::learn(const range::Descriptor& descriptor) { return routes_.learn(descriptor); }

bool Landscape::announce(const StoreAnnouncement& announcement) {
  const auto known = stores_.find(announcement.store);
  if (known == stores_.end() && stores_.size() >= kStoresMax) return false;
  if (known != stores_.end() && announcement.version <= known->second.last.version) return false;
  StoreView& store = stores_[announcement.store];
  store.last = announcement;
  store.last.replicas.clear();
  store.holds = {announcement.empty.begin(), announcement.empty.end()};
  for (auto& [range, view] : views_) {
    if (view.leader == announcement.store) view.leader = {};
  }
  for (const StoreAnnouncement::Replica& replica : announcement.replicas) {
    learn(replica.descriptor);
    store.holds.insert(replica.descriptor.id);
    const range::Descriptor* newest = routes_.range(replica.descriptor.id);
    if (!replica.leads || newest == nullptr) continue;
    // Ignore stale claims: the last announcement of a dead store may say that it leads.
    RangeView& view = views_[replica.descriptor.id];
    const bool is_older = replica.term != 0
                              ? replica.term < view.term
                              : view.leader && replica.descriptor.epoch != newest->epoch;
    if (is_older) continue;
    view = {announcement.store, std::max(replica.term, view.term), replica.weight};
  }
  return true;
}

void Landscape::forget(range::StoreId store) {
  stores_.erase(store);
  for (auto& [range, view] : views_) {
    if (view.leader == store) view.leader = {};
  }
}

const RangeView* Landscape::view(RangeId range) const {
  const auto found = views_.find(range);
  return found == views_.end() ? nullptr : &found->second;
}

const StoreView* Landscape::store(range::StoreId store) const {
  const auto found = stores_.find(store);
  return found == stores_.end() ? nullptr : &found->second;
}

}  // namespace skald::landscape
