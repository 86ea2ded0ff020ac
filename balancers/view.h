// The View that every balancer plans from, and the Command that it returns.
//
// A balancer is a pure function of a View: the ranges of one kind, on all nodes, as this node knows
// them. All nodes come to about the same plan. Each carries out the commands for the ranges that
// its own store leads (balancers/pace.h says when).
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "config/options.h"
#include "kv/landscape/landscape.h"
#include "kv/range/load.h"
#include "kv/range/requests.h"

namespace skald::balancers {

struct StoreSeen {
  range::StoreId store;
  std::uint64_t silent_us = 0;  ///< 0: it is alive
  /// An operator takes its node out of the cluster: other stores get its seats at once. If there
  /// are none, the number of voters falls to what the remaining nodes are to have.
  bool leaves = false;
  /// An operator drains its node, or its disk is slow: it is to lead no range.
  bool drains = false;
  /// Its node is configured to hold no replicas of this kind: see holders_of().
  bool declines = false;
  /// Its node is not ready yet, and waits for its seats: it gets those of dead voters at once.
  bool starts = false;
  /// It is not heard, but not dead yet (SWIM 4.2): it keeps its seats, and gets no new ones.
  bool is_suspect = false;
  /// Another node has its address. Once it is dead, nobody waits for it: its seats go first.
  bool is_replaced = false;
  /// `node.zone`. A store without one shares its fate with no other.
  std::string zone{};
};

struct View {
  range::StoreId self;
  /// One for each node of the cluster, and for each with a replica; dead ones included.
  std::vector<StoreSeen> stores;
  std::shared_ptr<const landscape::Landscape> landscape;
  std::map<range::StoreId, std::string> names = {};  ///< of the nodes
  /// Of the ranges that `self` leads. They change all the time, so other nodes are not told.
  std::map<RangeId, range::LoadReport> loads = {};
  /// As configured, or as an operator has changed them since (balancers/settings.h).
  config::StoreOptions settings = {};

  bool is_alive(range::StoreId store) const;
  /// 0: nobody is known to lead it.
  range::StoreId leader_of(RangeId range) const;
  /// Of the range with the first key. For inboxes, its node runs the bridges of the cluster.
  range::StoreId leader_of_first() const;
  /// By id.
  const std::map<RangeId, range::Descriptor>& ranges() const {
    return landscape->routes().ranges();
  }
};

/// The replica on this node asks these stores whether it is still a member.
struct MembershipRequest {
  std::set<range::StoreId> stores;

  bool operator==(const MembershipRequest&) const = default;
};

/// For the leader of a range, but for MembershipRequest. The epoch makes sure that it is carried
/// out once, and not on a range that has changed since.
struct Command {
  RangeId range;
  range::Epoch epoch;
  std::variant<range::ChangeReplicas, range::TransferTo, range::SplitAt, MembershipRequest> body;

  bool operator==(const Command&) const = default;
};

/// Requires: the command is for the leader.
range::ManageRequest request_of(const Command& command);

/// Adds the command to give the range these members.
void change_replicas(std::vector<Command>& commands, const range::Descriptor& range,
                     range::ChangeReplicas members);

/// "has 3 voters and 0 learners", "is to be led by node2"; for the log.
std::string describe(const Command& command, const View& view);

/// The replicas of a range by their role; a range whose configuration is changing has others.
struct Standing {
  std::set<range::StoreId> voters;
  std::set<range::StoreId> learners;
  bool is_changing = false;

  bool operator==(const Standing&) const = default;
};
Standing standing_of(const range::Descriptor& range);

}  // namespace skald::balancers
