// The View that every balancer plans from, and the Command that it returns.
//
// A balancer is a pure function of a View: the ranges of one kind, on all nodes, as this node knows
// them. All nodes come to about the same plan. Each carries out the commands for the ranges that
// its own store leads (balancers/pace.h says when).
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "config/options.h"
#include "kv/landscape/landscape.h"
#include "kv/range/load.h"
#include "kv/range/requests.h"

namespace skald::balancers {

struct StoreInfo {
  range::StoreId store;
  std::uint64_t silent_us = 0;  ///< how long a dead store has been silent; 0 if it is alive
  /// True if an operator is removing the node. Another store then replaces it as a voter at once.
  /// If no store is available, the range shrinks to the number of voters that suits the remaining
  /// nodes.
  bool leaves = false;
  /// The store should lead no range, because its node is being drained or its disk is slow.
  bool drains = false;
  /// The node is configured to hold no replicas of this kind: see holders_of().
  bool declines = false;
  /// The node is starting, and waits to become a voter before it reports ready. It replaces dead
  /// voters without the usual delay.
  bool starts = false;
  /// The node is silent or replaced, but not yet declared dead (SWIM 4.2). ReplicaCnt plans no
  /// change while any store is suspect.
  bool is_suspect = false;
  /// True if another node has taken over this store's address. Once the store is declared dead, it
  /// is replaced as a voter without the usual delay, and ahead of other dead voters.
  bool is_replaced = false;
  /// The node's `node.zone` setting. A store without a zone is its own failure domain.
  std::string zone{};
  bool is_outside_leader_zone = false;  ///< `cluster.leader_zone` names another zone
  /// An edge node is only a learner of the ranges that are on all nodes.
  bool is_edge = false;
  /// The node leaves, but still serves from its copies of the ranges that are on all nodes.
  bool lingers = false;
  bool cannot_write = false;
  landscape::Size free = landscape::kUnknownRoom;
  landscape::Size held{};  ///< by the ranges in which it votes

  bool may_vote() const { return !leaves && !is_edge; }
  bool is_willing() const { return may_vote() && !declines; }
  /// False if a new replica of this size would probably never catch up. Once its copy `has_begun`,
  /// `free` lacks an unknown part of it, so only a small rest must fit.
  bool fits(landscape::Size size, bool has_begun = false) const {
    const std::uint64_t parts = has_begun ? 8 : 1;
    return !cannot_write && free.disk > size.disk / parts && free.memory > size.memory / parts;
  }
  /// True if the store is still half empty with that replica. A fuller one may soon limit all.
  bool fits_well(landscape::Size size) const {
    return fits({held.disk + 2 * size.disk, held.memory + 2 * size.memory});
  }
  /// Counts a replica that the store is about to get.
  void take(landscape::Size size) {
    held = {held.disk + size.disk, held.memory + size.memory};
    free = {free.disk - std::min(free.disk, size.disk),
            free.memory - std::min(free.memory, size.memory)};
  }
};

struct View {
  range::StoreId self;
  /// One entry for each node that is a member or has a replica, including dead nodes.
  std::vector<StoreInfo> stores;
  std::shared_ptr<const landscape::Landscape> landscape;
  std::map<range::StoreId, std::string> names = {};  ///< the node name of each store
  /// The loads of the ranges that `self` leads. Only a rough weight_of() is gossiped.
  std::map<RangeId, range::LoadReport> loads = {};
  /// The configured settings, with any changes by operators (balancers/settings.h).
  config::StoreOptions settings = {};
  /// False if the cluster may have newer `settings` than this node has seen.
  bool are_settings_current = true;
  /// True for the inbox store.
  bool spreads = false;

  /// False if leaders should be in another zone than this store's.
  bool is_in_leader_zone(range::StoreId store) const;
  /// The setting; but of two nodes, one votes and the other keeps a copy to recover from.
  std::int32_t learner_count() const;
  bool is_alive(range::StoreId store) const;
  /// Returns the store that leads `range`, or 0 if no leader is known.
  range::StoreId leader_of(RangeId range) const;
  /// The leader of the range that holds `key`, or 0.
  range::StoreId leader_at(std::string_view key) const;
  /// The store whose node runs the sink or bridge that has its queue or session at `key`.
  range::StoreId runner_of(std::string_view key) const { return leader_at(spreads ? key : ""); }
  landscape::Weight weight_of(RangeId range) const;
  /// Sets StoreInfo::held of all `stores` from the landscape.
  void count_held();
  /// True while the range changes its members, or has a learner that it keeps only for that.
  bool is_moving(const range::Descriptor& range) const;
  std::string name_of(range::StoreId store) const;
  const std::map<RangeId, range::Descriptor>& ranges() const {
    return landscape->routes().ranges();
  }
};

/// A command that makes this node's replica ask `stores` whether it is still a member of its range.
struct MembershipRequest {
  std::set<range::StoreId> stores;

  bool operator==(const MembershipRequest&) const = default;
};

/// A command for the leader of a range. The exception is MembershipRequest, which goes to the local
/// replica. The range epoch ensures that the command runs only once, and only if the range has not
/// changed since the command was planned.
struct Command {
  RangeId range;
  range::Epoch epoch;
  std::variant<range::ChangeReplicas, range::TransferTo, range::SplitAt, MembershipRequest> body;
  std::string reason{};  ///< for operators

  bool operator==(const Command& other) const {
    return range == other.range && epoch == other.epoch && body == other.body;
  }
};

/// Converts the command to a request for the range's leader. Requires: it is not a
/// MembershipRequest.
range::ManageRequest request_of(const Command& command);

/// Adds the command to give the range these members.
void change_replicas(std::vector<Command>& commands, const range::Descriptor& range,
                     range::ChangeReplicas members, std::string reason);

/// Describes a command for the log: "has 3 voters and 0 learners", "will be led by node2".
std::string describe(const Command& command, const View& view);

/// The voters and learners of a range. `is_changing` is set if a membership change is under way;
/// replicas with a transitional role are in neither set.
struct Membership {
  std::set<range::StoreId> voters;
  std::set<range::StoreId> learners;
  bool is_changing = false;

  bool operator==(const Membership&) const = default;
};
Membership membership_of(const range::Descriptor& range);

}  // namespace skald::balancers
