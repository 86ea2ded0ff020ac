#include "kv/host/placement.h"

#include <algorithm>
#include <set>

#include "kv/host/store_id.h"
#include "kv/liveness/end_epoch_driver.h"
#include "kv/timing.h"

namespace skald::host {

namespace {

/// True if every key is covered by a local range that is initialised and satisfies `good`.
template <class Good>
bool cover_all(const range::StoreHost& host, Good good) {
  liveness::KeyCover cover;
  for (const auto& [id, range] : host.ranges()) {
    if (range->initialised() && good(*range)) cover.add(range->descriptor().boundary);
  }
  return cover.whole();
}

}  // namespace

void Placement::learn(const range::Descriptor& range) {
  if (known_.learn(range)) application_.on_range(range);
}

void Placement::see(std::shared_ptr<const landscape::Landscape> others) {
  others_ = std::move(others);
  for (const auto& [id, descriptor] : others_->routes().ranges()) learn(descriptor);
  std::set<range::StoreId> peers;
  for (const auto& [store, view] : others_->stores()) peers.insert(store);
  if (host_) host_->set_peers(std::move(peers));
}

range::StoreId Placement::leader_of(RangeId range, range::StoreId guess) const {
  const range::Range* here = host_ ? host_->find(range) : nullptr;
  if (here != nullptr && here->raft().leader()) {
    return here->store_of(here->raft().leader()).value_or(guess);
  }
  const landscape::RangeView* view = others_ ? others_->view(range) : nullptr;
  return view != nullptr && view->leader ? view->leader : guess;
}

NodeId Placement::leader_elsewhere(RangeId range, range::StoreId guess) const {
  if (options_.alone || !host_) return {};
  const range::StoreId leader = leader_of(range, guess);
  return leader == host_->store() ? NodeId{} : node_of(leader);
}

NodeId Placement::leader_elsewhere(std::string_view key) const {
  const range::Descriptor* range = options_.alone ? nullptr : known_.find(key);
  return range == nullptr ? NodeId{} : leader_elsewhere(range->id);
}

range::Range* Placement::led_here(std::string_view key) const {
  if (!host_) return nullptr;
  for (const auto& [id, range] : host_->ranges()) {
    if (!range->initialised() || range->needs_rebuild() || !range->leads_up_to_date()) continue;
    if (range->descriptor().boundary.contains(key)) return range.get();
  }
  return nullptr;
}

bool Placement::leads_any(range::StoreId store) const {
  return std::ranges::any_of(known_.ranges(),
                             [&](const auto& one) { return leader_of(one.first, store) == store; });
}

bool Placement::holds_all() const {
  return cover_all(*host_, [](const range::Range& range) { return !range.needs_rebuild(); });
}

std::optional<Announcement> Placement::announce(std::uint64_t now_ms, bool has_caught_up) {
  std::vector<std::pair<range::Epoch, bool>> now;
  now.reserve(host_->ranges().size() + 1);
  for (const auto& [id, range] : host_->ranges()) {
    now.emplace_back(range->epoch(), range->leads_up_to_date());
  }
  now.emplace_back(range::Epoch{}, has_caught_up);
  if (now == announced_ && now_ms - announced_ms_ < timing::kAnnounceMs) return std::nullopt;
  announced_ = std::move(now);
  announced_ms_ = now_ms;
  Announcement announcement = describe();
  announcement.says.has_caught_up = has_caught_up;
  application_.add_to(announcement);
  return announcement;
}

Announcement Placement::announce_failure() {
  announced_.clear();
  Announcement announcement = describe();
  announcement.says.has_slow_disk = true;
  for (auto& replica : announcement.says.replicas) replica.leads = false;
  return announcement;
}

Announcement Placement::describe() const {
  Announcement announcement;
  for (const auto& [id, range] : host_->ranges()) {
    announcement.says.has_slow_disk |= range->has_slow_disk();
    if (range->initialised()) {
      announcement.stamp_us = std::max(announcement.stamp_us, range->applier().stamp_us());
      announcement.says.replicas.push_back(
          {range->descriptor(), range->leads_up_to_date(), range->raft().term()});
    } else {
      announcement.says.empty.push_back(id);
    }
  }
  return announcement;
}

/// A standalone node may serve when it leads all ranges. In a cluster, every key must be in a range
/// with a leader. If the store uses serve leases, its leases must also cover all keys.
bool Placement::may_serve(std::uint64_t now_us) const {
  if (!host_->to_rebuild().empty()) return false;
  if (options_.alone) {
    return std::ranges::all_of(host_->ranges(),
                               [](const auto& one) { return one.second->leads_up_to_date(); });
  }
  if (!others_ || known_.ranges().empty() || !known_.gaps().empty()) return false;
  for (const auto& [id, range] : known_.ranges()) {
    const landscape::RangeView* view = others_->view(id);
    if (view == nullptr || !view->leader) return false;
  }
  return options_.host.range.serve_lease_us == 0 || cover_all(*host_, [&](const auto& range) {
           return host_->may_serve(range.key().range, now_us);
         });
}

Untimed Placement::untimed() const {
  Untimed known;
  for (const auto& [id, range] : host_->ranges()) {
    if (!range->initialised()) continue;
    known.stamp_us = std::max(known.stamp_us, range->applier().stamp_us());
    if (!range->leads_up_to_date() || !range->descriptor().boundary.start.empty()) continue;
    for (const range::Replica& one : range->descriptor().replicas) {
      if (range->raft().config().is_voter(one.id)) known.voters.push_back(node_of(one.store));
    }
  }
  return known;
}

std::optional<Started> Placement::started(std::uint64_t now_us) const {
  if (!may_serve(now_us)) return std::nullopt;
  Started with{{}, untimed().stamp_us, {}};
  for (const auto& [id, range] : host_->ranges()) {
    if (!range->initialised()) continue;
    with.ended = std::max(with.ended, range->applier().channels().ended(node_of(host_->store())));
  }
  for (const auto& [id, range] : known_.ranges()) with.ranges.push_back(range);
  return with;
}

}  // namespace skald::host
