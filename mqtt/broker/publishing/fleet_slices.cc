#include "mqtt/broker/publishing/fleet_slices.h"

#include <algorithm>

#include "mqtt/state/inbox/keys.h"

namespace skald::broker {

bool FleetSlices::sort(std::size_t routes) {
  for (; routes > 0 && filter_ < filters_.size(); --routes) {
    if (!walk_) walk_.emplace(filters_[filter_]);
    if (const dist::InboxRoute* route = walk_->next()) {
      by_byte_[inbox::hash_byte(inbox::name_hash(tenant_, route->key()))].push_back(route);
      ++left_;
    } else {
      walk_.reset();
      ++filter_;
    }
  }
  return filter_ == filters_.size();
}

FleetSlices::Slice FleetSlices::take(std::size_t inboxes) {
  Slice slice;
  for (; inboxes > 0 && left_ > 0; --inboxes) {
    while (current_.empty()) {
      current_ = std::move(by_byte_[next_byte_++]);
      if (filters_.size() > 1) std::ranges::sort(current_, {}, &dist::InboxRoute::key);
    }
    do {
      slice.push_back(current_.back());
      current_.pop_back();
      --left_;
    } while (!current_.empty() && current_.back()->key() == slice.back()->key());
  }
  return slice;
}

}  // namespace skald::broker
