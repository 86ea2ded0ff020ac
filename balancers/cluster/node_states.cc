#include "balancers/cluster/node_states.h"

#include <algorithm>

#include "balancers/cluster/lag.h"
#include "balancers/guards.h"
#include "kv/host/store_id.h"
#include "kv/timing.h"

namespace skald::cluster {

using balancers::Guard;
using balancers::StoreInfo;

std::string NodeStates::entry_of(NodeId node, std::string_view key) const {
  const gossip::Entry* entry = gossip.registry().find(node, key);
  return entry == nullptr ? std::string() : entry->value;
}

std::map<NodeId, std::string_view> NodeStates::live_entries(std::string_view key) const {
  std::map<NodeId, std::string_view> all;
  for (const NodeId node : gossip.registry().nodes()) {
    if (node == self || gossip.members().is_dead(node, environment.now_us())) continue;
    const gossip::Entry* const first = gossip.registry().find(node, kRoleKey);
    const gossip::Entry* const entry = gossip.registry().find(node, key);
    const bool is_current = first != nullptr && entry != nullptr && entry->version > first->version;
    all[node] = is_current ? entry->value : std::string_view();
  }
  return all;
}

bool NodeStates::is_edge(NodeId node) const {
  const std::string role = entry_of(node, kRoleKey);
  // Edge nodes are not stored among the members. So after a restart of all nodes, only the ranges
  // know of a dead one.
  const bool is_stranger = role.empty() && peers.find(node).name.empty();
  if ((role != "edge" && !is_stranger) || !SKALD_GUARD(Guard::kEdgeNeverVotes)) return false;
  if (!landscapes.votes(node)) return true;
  // `recover` makes an edge node a voter if it has the best copy, and it must pass that vote on.
  // But a core node whose role was changed keeps its votes. Only that one has sessions.
  const balancers::Ranges& inboxes = landscapes.ranges(StoreKind::inbox);
  return !is_stranger && !inboxes.empty() && std::ranges::none_of(inboxes, [node](const auto& one) {
    return one.second.on(store_of(node)) != nullptr;
  });
}

gossip::Nodes NodeStates::unlinked() const {
  gossip::Nodes all;
  for (const NodeId node : gossip.registry().nodes()) {
    if (node == self || (peers.connected().contains(node) && !environment.is_relayed(node)))
      continue;
    if (gossip.members().silent_us(node, environment.now_us()) == 0 && landscapes.votes(node) &&
        SKALD_GUARD(Guard::kLinksCounted))
      all.insert(node);
  }
  return all;
}

std::vector<StoreInfo> NodeStates::stores(StoreKind of) const {
  const std::uint64_t now_us = environment.now_us();
  std::map<range::StoreId, std::uint64_t> silent_us;
  for (const auto& [id, descriptor] : landscapes.ranges(of)) {
    for (const range::Replica& replica : descriptor.replicas) {
      silent_us[replica.store] = now_us - started_us;
    }
  }
  const gossip::Members& members = gossip.members();
  for (const NodeId node : gossip.registry().nodes()) {
    if (of == StoreKind::inbox && is_edge(node)) continue;
    silent_us[store_of(node)] = members.is_dead(node, now_us) ? members.silent_us(node, now_us) : 0;
  }
  std::vector<StoreInfo> all;
  for (const auto& [store, silent] : silent_us) {
    const NodeId node = node_of(store);
    const bool has_successor = peers.successor_of(node) != NodeId{};
    const bool is_unheard = has_successor || members.silent_us(node, now_us) != 0;
    all.push_back(
        {.store = store,
         .silent_us = silent,
         .leaves = removals.has(node),
         .drains = controls.drain_rate(node) || has_bad_disk(node) ||
                   (landscapes.has_slow_disk(node) && SKALD_GUARD(Guard::kSlowDiskLeadsNothing)),
         .declines = entry_of(node, holds_key(of)) == "no",
         .starts = starts(node),
         .is_suspect = silent == 0 && is_unheard && !is_edge(node),
         .is_replaced = has_successor,
         .zone = entry_of(node, kZoneKey),
         .is_outside_leader_zone =
             !controls.leader_zone().empty() && controls.leader_zone() != entry_of(node, kZoneKey),
         .is_edge = is_edge(node),
         .lingers = of != StoreKind::inbox && silent == 0 && entry_of(node, kServesKey) == "yes" &&
                    SKALD_GUARD(Guard::kClientsLeaveFirst),
         .cannot_write = landscapes.cannot_write(node) || has_bad_disk(node),
         .free = landscapes.free_room(node, of)});
  }
  return all;
}

std::vector<StoreInfo> NodeStates::as_heard(std::vector<StoreInfo> all) const {
  for (StoreInfo& seen : all) {
    const NodeId node = node_of(seen.store);
    if (seen.silent_us == 0 && node != self && !peers.is_heard(node)) seen.silent_us = 1;
  }
  return all;
}

bool NodeStates::has_refuge_from(NodeId node) const {
  const auto takes = [&](NodeId one) {
    return one != node && !controls.drain_rate(one) && !removals.has(one) && !has_bad_disk(one);
  };
  // A starting node may get its leases from peers whose introductions are still under way.
  const auto may_take = [&](NodeId one) {
    const bool may_be_member = peers.is_member(one) || !peers.all().contains(one);
    return may_be_member && peers.is_heard(one) && takes(one);
  };
  return takes(self) || std::ranges::any_of(peers.connected(), may_take);
}

gossip::Nodes NodeStates::able(NodeId without) const {
  gossip::Nodes all = peers.members_heard();
  all.insert(self);
  std::erase_if(all, [&](NodeId node) {
    // Do not count a newly connected node, because gossip may still show its state from before a
    // restart.
    // Make an exception while this node is stopping. Otherwise a fast rolling update would look
    // like a loss of quorum, and we would disconnect all clients at once instead of gradually.
    const bool has_just_come =
        node != self && entry_of(self, kStopsKey) != "yes" &&
        environment.now_us() - peers.connected_us(node) < 2 * timing::kGossipRoundUs;
    return node == without || starts(node) || landscapes.cannot_write(node) || has_just_come ||
           entry_of(node, kStopsKey) == "yes" || entry_of(node, kLagsKey) == "yes" ||
           !landscapes.votes(node) ||
           (has_bad_disk(node) && SKALD_GUARD(Guard::kDamagedNotCounted));
  });
  // Two nodes without a direct link count as one, because their relay may be the next to stop.
  const auto broken_links = [&](NodeId node) {
    return std::ranges::count_if(gossip::decode_nodes(entry_of(node, kUnlinkedKey)),
                                 [&all](NodeId other) { return all.contains(other); });
  };
  while (std::ranges::any_of(all, broken_links))
    all.erase(std::ranges::max_element(all, {}, broken_links));
  return all;
}

}  // namespace skald::cluster
