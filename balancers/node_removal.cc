#include "balancers/node_removal.h"

#include <algorithm>

#include "balancers/guards.h"
#include "kv/timing.h"

namespace skald::balancers {

namespace {

/// True if a majority of the range's voters is alive. Only then can its replicas be moved.
bool has_live_quorum(const range::Descriptor& range, const std::vector<StoreInfo>& stores) {
  std::size_t voters = 0, alive = 0;
  for (const range::Replica& replica : range.replicas) {
    if (replica.role == range::Replica::Role::kLearner) continue;
    const auto seen = std::ranges::find(stores, replica.store, &StoreInfo::store);
    ++voters;
    alive += seen != stores.end() && seen->silent_us == 0 ? 1 : 0;
  }
  return 2 * alive > voters;
}

}  // namespace

std::string why_not_removed(range::StoreId store, const std::vector<StoreInfo>& stores,
                            const Ranges& ranges) {
  const bool others = std::ranges::any_of(stores, [store](const StoreInfo& seen) {
    return seen.store != store && seen.silent_us == 0 && seen.may_vote();
  });
  if (!others) return "no other node is alive that could take over";
  const auto stuck = std::ranges::count_if(
      ranges, [&stores](const auto& one) { return !has_live_quorum(one.second, stores); });
  if (stuck == 0 || !SKALD_GUARD(Guard::kRemovalNeedsQuorum)) return {};
  return "ranges have lost most of their voters, and cannot change their members; start more of "
         "the dead nodes first, or `recover` if they are lost for good";
}

std::string why_not_replaced(range::StoreId store, View view) {
  const auto votes = [store](const auto& one) { return voters_among(one.second, {store}) > 0; };
  if (!view.is_alive(store) || std::ranges::none_of(view.ranges(), votes)) return {};
  bool is_one_silent = false;
  for (StoreInfo& seen : view.stores) {
    seen.leaves |= seen.store == store;
    seen.is_suspect = false;
    is_one_silent |= seen.may_vote() && seen.silent_us != 0;
  }
  for (const auto& [id, range] : view.ranges()) {
    const Membership now = membership_of(range);
    if (now.is_changing) continue;
    const landscape::Size size = view.weight_of(id).size;
    const auto plan = replica_cnt(range, view.stores, count_of(view.settings, view.spreads), size);
    if (!plan && !now.voters.contains(store)) continue;  // other plans compete for the room
    if (!plan || (is_one_silent && plan->voters.size() == 1 && now.voters.size() > 1))
      return "without it, a range would have no quorum or a single copy; start or remove the "
             "silent nodes first";
    if (!take_room(view.stores, now, *plan, size))
      return "the nodes that would take its place have no room, or cannot write; see `usage`, or "
             "add a node";
  }
  return {};
}

std::string describe_rest(const std::vector<StoreInfo>& stores, const ReplicaCount& wanted) {
  std::size_t left = 0, alive = 0;
  for (const StoreInfo& seen : stores) {
    left += seen.may_vote() ? 1 : 0;
    alive += seen.may_vote() && seen.silent_us == 0 ? 1 : 0;
  }
  std::string text = std::to_string(left) + (left == 1 ? " node is left" : " nodes are left");
  if (alive < left) text += ", " + std::to_string(left - alive) + " of them silent";
  const std::size_t voters = std::min(voters_wanted(wanted, left), left);
  if (std::min(voters, alive) >= 3) {
    return text + "; each range is to have " + std::to_string(voters - 1 + voters % 2) + " voters";
  }
  if (left == 2 && alive == 2 && wanted.voters == 0)
    return text +
           ": only one of them votes, and the other keeps a copy for `recover`. Add a node to "
           "survive a failure";
  return text + ": sessions " + (voters < 3 ? "are" : "may be") +
         " kept on one node only, and are lost with its disk. Add a node to change that";
}

bool Removals::learn(const std::vector<landscape::KnownNode>& nodes) {
  bool news = false;
  for (const landscape::KnownNode& node : nodes) {
    if (!node.node || has(node.node) || all_.size() >= landscape::kRemovedMax) continue;
    all_.push_back(node);
    news = true;
  }
  return news;
}

bool Removals::has(NodeId node) const {
  return std::ranges::find(all_, node, &landscape::KnownNode::node) != all_.end();
}

std::vector<landscape::KnownNode> Removals::take_gone(
    std::uint64_t now_us, const std::function<bool(NodeId)>& has_replicas,
    const std::set<NodeId>& connected) {
  std::vector<landscape::KnownNode> gone;
  for (const landscape::KnownNode& one : all_) {
    if (gone_.contains(one.node)) continue;
    if (has_replicas(one.node)) {
      empty_since_us_.erase(one.node);
      continue;
    }
    const std::uint64_t since_us = empty_since_us_.try_emplace(one.node, now_us).first->second;
    if (connected.contains(one.node) && now_us - since_us < timing::kPartingUs) continue;
    gone_.insert(one.node);
    gone.push_back(one);
  }
  return gone;
}

bool has_replicas(range::StoreId store, const Ranges& ranges) {
  return std::ranges::any_of(ranges,
                             [store](const auto& one) { return one.second.on(store) != nullptr; });
}

}  // namespace skald::balancers
