// A compact model of a cluster's ranges and nodes for tests. It builds the View that the balancers
// read, and applies the commands that they return.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "balancers/view.h"

namespace skald::balancers {

class Scene {
 public:
  using Stores = std::set<std::uint64_t>;
  static constexpr const char* kLastKey = "last";  ///< as Range::end, it bounds nothing

  struct Range {
    Stores voters;
    Stores learners;
    std::uint64_t leader = 0;
    std::uint64_t conf_ver = 1;
    range::LoadReport load{};
    std::uint64_t boundary_ver = 1;
    /// The range covers the keys from `begin` to `end`. If `end` is empty, the boundary is derived
    /// from the range id instead.
    std::string begin{};
    std::string end{};
    std::uint64_t bytes = 0;
  };

  std::map<std::uint64_t, Range> ranges;
  std::map<std::uint64_t, std::uint64_t> silent_us;  ///< how long each node has been silent
  Stores drained;
  config::StoreOptions settings = config::Options{}.inbox_store;
  bool spreads = false;
  std::map<std::uint64_t, std::uint64_t> disks;  ///< the sizes of those that are small
  std::uint32_t logged_mib_per_s = 100;          ///< the load of every store
  std::map<std::uint64_t, std::string> zones;    ///< the zone of each node
  std::string leader_zone;
  /// (range, store) pairs whose replica is in the configuration, but missing on the store.
  std::set<std::pair<std::uint64_t, std::uint64_t>> missing;

  View look(std::uint64_t self = 1) const {
    auto landscape = std::make_shared<landscape::Landscape>();
    for (const auto& [store, silent] : silent_us) {
      landscape::StoreAnnouncement says;
      says.store = range::StoreId{store};
      says.node = NodeId{store};
      says.version = 1;
      says.logged_mib_per_s = logged_mib_per_s;
      for (const auto& [id, range] : ranges) {
        const bool is_here = range.voters.contains(store) || range.learners.contains(store);
        if (!is_here || missing.contains({id, store})) continue;
        says.replicas.push_back({descriptor(id, range),
                                 range.leader == store,
                                 0,
                                 {{range.bytes}, range.load.operations_per_s}});
      }
      landscape->announce(says);
    }
    View view{range::StoreId{self}, {}, std::move(landscape)};
    look_as(view, self);
    view.settings = settings;
    view.spreads = spreads;
    for (const auto& [store, silent] : silent_us) {
      view.stores.push_back({range::StoreId{store}, silent, false, drained.contains(store)});
      if (zones.contains(store)) view.stores.back().zone = zones.at(store);
      view.stores.back().is_outside_leader_zone =
          !leader_zone.empty() && zones.at(store) != leader_zone;
    }
    view.count_held();
    for (StoreInfo& seen : view.stores) {
      if (const auto disk = disks.find(seen.store.value); disk != disks.end())
        seen.free.disk = disk->second - std::min(disk->second, seen.held.disk);
    }
    return view;
  }

  /// Restricts `view` to what the store `self` can see. A store knows the load only of the ranges
  /// that it leads.
  void look_as(View& view, std::uint64_t self) const {
    view.self = range::StoreId{self};
    view.loads.clear();
    for (const auto& [id, range] : ranges) {
      if (range.leader == self) view.loads[RangeId{id}] = range.load;
    }
  }

  void carry_out(const Command& command) {
    Range& range = ranges.at(command.range.value);
    if (const auto* change = std::get_if<range::ChangeReplicas>(&command.body)) {
      range.voters = values(change->voters);
      range.learners = values(change->learners);
      ++range.conf_ver;
      if (!range.voters.contains(range.leader)) range.leader = *range.voters.begin();
    } else if (const auto* split = std::get_if<range::SplitAt>(&command.body)) {
      ++range.boundary_ver;
      ranges[split->child.value] = range;
      ranges[split->child.value].begin = split->hint;
      range.end = split->hint;
    } else {
      range.leader = std::get<range::TransferTo>(command.body).store.value;
    }
  }

 private:
  static Stores values(const std::set<range::StoreId>& stores) {
    Stores plain;
    for (const range::StoreId store : stores) plain.insert(store.value);
    return plain;
  }

  static range::Descriptor descriptor(std::uint64_t id, const Range& range) {
    using Role = range::Replica::Role;
    range::Descriptor descriptor;
    descriptor.id = RangeId{id};
    descriptor.boundary = {range.begin, range.end};
    if (range.end.empty()) descriptor.boundary = {std::to_string(id), std::to_string(id) + "z"};
    if (range.end == kLastKey) descriptor.boundary.end.reset();
    descriptor.epoch = {range.conf_ver, range.boundary_ver};
    for (const std::uint64_t store : range.voters) {
      descriptor.replicas.push_back({range::StoreId{store}, ReplicaId{store}, Role::kVoter});
    }
    for (const std::uint64_t store : range.learners) {
      descriptor.replicas.push_back({range::StoreId{store}, ReplicaId{store}, Role::kLearner});
    }
    return descriptor;
  }
};

}  // namespace skald::balancers
