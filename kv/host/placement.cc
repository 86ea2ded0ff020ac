#include "kv/host/placement.h"

#include <algorithm>

namespace skald::host {

range::StoreId Placement::leader_of(RangeId id, const range::Range* here,
                                    range::StoreId guess) const {
  if (here != nullptr && here->raft().leader()) {
    return here->store_of(here->raft().leader()).value_or(guess);
  }
  const landscape::RangeView* view = others_ ? others_->view(id) : nullptr;
  return view != nullptr && view->leader ? view->leader : guess;
}

bool Placement::leads_any(range::StoreId store, range::StoreHost& here) const {
  return std::ranges::any_of(known_.ranges(), [&](const auto& one) {
    return leader_of(one.first, here.find(one.first), store) == store;
  });
}

bool Placement::all_led() const {
  if (!others_ || known_.ranges().empty() || !known_.gaps().empty()) return false;
  return std::ranges::all_of(known_.ranges(), [this](const auto& one) {
    const landscape::RangeView* view = others_->view(one.first);
    return view != nullptr && view->leader;
  });
}

}  // namespace skald::host
