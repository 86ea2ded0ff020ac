#include "balancers/cluster/rebuilds.h"

#include <algorithm>
#include <sstream>

#include "balancers/guards.h"
#include "config/base/hex.h"
#include "kv/host/store_id.h"

namespace skald::cluster {

using balancers::Guard;

void Rebuilds::tick() {
  if (states_.controls.are_settings_current()) scrubs_.own().permitted = permit().to;
  if (states_.environment.disk_health().rollback.standing == Standing::ahead &&
      SKALD_GUARD(Guard::kAheadNeverAsks)) {
    is_permitted_ = false;
    obstacle_.clear();
  } else if (!scrubs_.own().damage.empty()) {
    if (!successor_) successor_ = states_.environment.new_node_id();
    obstacle_ = ask();
    is_permitted_ |= obstacle_.empty();
  }
  grant();
}

// -- the evidence

/// With a `scrub_ms` of 0, tells whether a scrub could succeed.
std::string Rebuilds::why_needed(NodeId node, std::uint64_t scrub_ms, StoreKind store,
                                 const range::Descriptor& range) const {
  const auto fresh_digest = [&](NodeId of) {
    const landscape::Digest* const digest = scrubs_.digest(of, store, range.id);
    return digest != nullptr && digest->scrub_ms >= scrub_ms ? digest : nullptr;
  };
  const landscape::RangeView* const view = states_.landscapes.landscape(store).view(range.id);
  const landscape::Digest* const led =
      view == nullptr ? nullptr : fresh_digest(node_of(view->leader));
  std::vector<ReplicaId> acking;
  bool has_copy = !SKALD_GUARD(Guard::kPermitNeedsCopy);
  for (const range::Replica& replica : range.replicas) {
    const auto found = scrubs_.reports().find(node_of(replica.store));
    if (found == scrubs_.reports().end() || found->first == node || !found->second.has_log)
      continue;
    const auto& [other, report] = *found;
    if (scrub_ms != 0 && SKALD_GUARD(Guard::kPermitNeedsQuorum) &&
        SKALD_GUARD(Guard::kPermitNeedsCopy) &&
        (led == nullptr || std::ranges::count(led->holders, replica.store) == 0))
      continue;
    acking.push_back(replica.id);
    has_copy |= report.damage.empty() &&
                (scrub_ms == 0 || (report.verified_ms >= scrub_ms && fresh_digest(other)));
  }
  const raft::Config config = config_of(range);
  const auto has_quorum = [&acking](const std::vector<ReplicaId>& voters) {
    const auto count = std::ranges::count_if(
        voters, [&](ReplicaId one) { return std::ranges::count(acking, one) > 0; });
    return voters.empty() || 2 * count > std::ssize(voters) ||
           !SKALD_GUARD(Guard::kPermitNeedsQuorum);
  };
  const std::string which =
      std::string("the ") + store_name(store) + " range " + hex_id(range.id.value);
  if (!has_quorum(config.voters) || !has_quorum(config.outgoing))
    return which + " has no quorum without it";
  return has_copy ? "" : which + " has no copy on a sound node";
}

std::string Rebuilds::why_needed(NodeId node, std::uint64_t scrub_ms) const {
  for (const StoreKind store : kStoreKinds) {
    if (states_.landscapes.has_gaps(store)) return "no node that answers knows all ranges";
    for (const auto& [id, range] : states_.landscapes.ranges(store)) {
      if (range.on(store_of(node)) == nullptr) continue;
      if (std::string why = why_needed(node, scrub_ms, store, range); !why.empty()) return why;
    }
  }
  return {};
}

// -- the damaged node

std::string Rebuilds::own_obstacle() const {
  if (states_.removals.has(states_.self)) return "an operator is removing it";
  if (own_.per_day == 0) return "node.rebuilds_per_day is 0";
  if (states_.environment.wall_us() / 1000 < own_.last_ms + timing::kDayMs / own_.per_day &&
      SKALD_GUARD(Guard::kRebuildsRare))
    return "it was rebuilt a short time ago, so its disk may be dying; node.rebuilds_per_day is " +
           std::to_string(own_.per_day);
  return states_.environment.disk_health().is_apart() ? why_not_aside() : "";
}

/// An outdated node keeps its data, because no rule can know every rollback. It keeps one copy.
std::string Rebuilds::why_not_aside() const {
  if (states_.environment.disk_health().set_aside_bytes && SKALD_GUARD(Guard::kOneCopyAside))
    return "the folder `outdated` in its data directory holds earlier data; delete or move that";
  const host::DiskRoom room = states_.environment.disk_room();
  std::uint64_t needed = room.reserve;
  for (const StoreKind store : kStoreKinds) {
    for (const auto& [id, range] : states_.landscapes.ranges(store)) {
      const landscape::RangeView* const view = states_.landscapes.landscape(store).view(id);
      if (view != nullptr && range.on(store_of(states_.self)) != nullptr)
        needed += view->weight.size.disk;
    }
  }
  if (room.free >= needed || !SKALD_GUARD(Guard::kAsideNeedsRoom)) return {};
  return "its disk has no room for new copies beside the outdated ones; free some space, or stop "
         "it and empty its data directory";
}

/// Returns the obstacle.
std::string Rebuilds::ask() {
  DiskReport& own = scrubs_.own();
  const std::uint64_t now_us = states_.environment.now_us();
  std::string why = own_obstacle();
  if (why.empty()) own.successor = successor_;
  bool is_named = false, is_scrubbing = false;
  std::uint64_t next_ms = std::max(states_.environment.wall_us() / 1000, own.order.since_ms);
  for (const auto& [node, report] : scrubs_.reports()) {
    is_named |= report.permitted == successor_;
    if (report.permitted && report.permitted != successor_ && why.empty() &&
        SKALD_GUARD(Guard::kOnePermit))
      why = "another node is being rebuilt";
    is_scrubbing |=
        report.damage.empty() && report.has_log && scrubs_.scrubbed_ms(node) < asked_ms_;
    next_ms = std::max(next_ms, report.verified_ms);
  }
  if (why.empty()) why = why_needed(states_.self, 0);
  if (why.empty() && is_scrubbing) scrubbing_us_ = now_us;
  if (asked_ms_ != 0 && now_us > scrubbing_us_ + fresh_us_) {
    asked_ms_ = 0;
    if (why.empty()) fresh_us_ = std::min(2 * fresh_us_, timing::kFreshScrubMaxUs);
  }
  if (!why.empty()) return why;
  if (asked_ms_ == 0) {
    own.order = {asked_ms_ = next_ms + 1, true};
    scrubbing_us_ = now_us;
  }
  own.asked_ms = asked_ms_;
  // The permit may have been long on its way, so the evidence must still hold.
  return is_named && why_needed(states_.self, asked_ms_).empty()
             ? ""
             : "the other nodes verify their copies";
}

// -- the leader of the dist range

Rebuilds::Permit Rebuilds::permit() const {
  Permit permit;
  if (const std::string* const text = states_.controls.find(kPermitSetting))
    std::istringstream(*text) >> std::hex >> permit.from.value >> permit.to.value;
  return permit;
}

bool Rebuilds::has_ended(const Permit& permit) const {
  if (states_.entry_of(permit.to, kSeatedKey) == "yes" || states_.removals.has(permit.to) ||
      states_.entry_of(permit.to, kDiskKey) == "damaged")
    return true;
  if (const auto old = scrubs_.reports().find(permit.from); old != scrubs_.reports().end())
    return old->second.successor != permit.to;  // it has restarted instead
  return !states_.is_heard(permit.to) && !states_.landscapes.may_have_replicas(permit.from);
}

void Rebuilds::grant() {
  const Permit now = permit();
  const auto asks = [](const auto& one) { return one.second.asked_ms != 0; };
  if (!now.to && std::ranges::none_of(scrubs_.reports(), asks)) return;
  const balancers::View dist = states_.landscapes.view(StoreKind::dist);
  if (dist.landscape == nullptr || dist.leader_at("") != dist.self ||
      !states_.controls.are_settings_current() || states_.environment.now_us() < write_us_ ||
      (now.to && !has_ended(now) && SKALD_GUARD(Guard::kOnePermit)))
    return;
  Permit next;
  for (const auto& [node, report] : scrubs_.reports()) {
    if (report.asked_ms != 0 && why_needed(node, report.asked_ms).empty())
      next = {node, report.successor};
  }
  if (next.to == now.to) return;
  const auto text = [](const Permit& one) {
    return one.to ? hex_id(one.from.value) + " " + hex_id(one.to.value) : "";
  };
  ready_.permit = {text(now), text(next)};
  write_us_ = states_.environment.now_us() + timing::kRequestTimeoutUs;
}

}  // namespace skald::cluster
