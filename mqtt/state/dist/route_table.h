// The routes of one range in memory: tries for matching, and an index of the routes of each
// liveness epoch.
//
// The table does no validation. The state machine checks each change, then applies it here and in
// the store. Loops match publishes against snapshots of the table
// (mqtt/broker/dispatch/receivers.h). When an epoch ends, the index finds its routes without a
// scan.
#pragma once

#include <absl/container/btree_set.h>

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "config/base/ids.h"
#include "config/base/packed_string.h"
#include "mqtt/access/tenant/cost.h"
#include "mqtt/state/dist/route_snapshot.h"
#include "mqtt/state/dist/types.h"

namespace skald::dist {

/// The liveness epoch that a node route or member route belongs to. The route is removed when that
/// epoch ends. Returns nullopt for other kinds of routes.
std::optional<LivenessEpoch> liveness_epoch_of(const Receiver& receiver);

class RouteTable {
 public:
  /// `home` is the local node. Its node routes are left out of snapshots, because a node already
  /// knows its own transient subscribers. These routes appear only in the index by epoch.
  RouteTable(std::uint64_t hash_seed, std::uint64_t last_version, NodeId home)
      : hash_{hash_seed}, tries_(hash_seed, last_version), home_(home) {}

  RouteSnapshot snapshot() const { return RouteSnapshot(tries_); }

  /// Returns the stored route that has the same route_key() as `route`, if there is one.
  std::optional<Route> find(const Route& route) const;
  /// The same, but only its receiver. Here and below, `key` is route_key(route).
  std::optional<Receiver> find_receiver(const Route& route, std::string_view key) const;

  /// All receivers of exactly this filter; null when there is none.
  const topic::Ref<RouteSet>* find_set(std::string_view tenant, std::string_view filter) const {
    return tries_.find(tenant, filter);
  }

  /// True if snapshot() has changed since the last call.
  bool take_changed() { return std::exchange(is_changed_, false); }
  /// True on the first call only. A replica gets a new table when it installs a Raft snapshot, and
  /// the new table may reuse version numbers. So the caller must not trust anything it has cached
  /// by version.
  bool take_is_new() { return std::exchange(is_new_, false); }

  /// The number of members in a group; 0 if there is no such group.
  std::size_t group_size(std::string_view tenant, std::string_view filter,
                         std::string_view group) const;

  /// Adds the route, replacing any that has the same route_key().
  void put(const Route& route, std::string_view key);

  /// Removes the route that has the same route_key(). Requires: there is one.
  void remove(const Route& route, std::string_view key);

  /// Returns the keys (keys.h) of up to `limit` routes that belong to `epoch` or to an earlier
  /// epoch of the same node. The oldest epoch comes first.
  std::vector<std::string> keys_of(LivenessEpoch epoch, std::size_t limit) const;
  bool has_routes(LivenessEpoch epoch) const;

  /// All routes, sorted by tenant and then by filter, level by level. This node's own routes come
  /// last. Slow; meant for boundary changes and tests.
  std::vector<Route> routes() const;

  std::size_t size() const { return size_; }
  tenant::Ledger& ledger() { return ledger_; }
  std::uint64_t last_version() const { return tries_.last_version(); }

  /// Removes all routes, but does not reset the versions.
  void clear();

 private:
  topic::HashedKey hashed(std::string_view text) const { return {text, hash_(text)}; }
  RouteSet& own(const Route& route);
  auto first_of(NodeId node) const { return keys_by_epoch_.lower_bound(LivenessEpoch{node, {}}); }
  void index(std::string_view key, std::optional<LivenessEpoch> before,
             std::optional<LivenessEpoch> now);

  void count(const Route& route);
  bool is_home(const Route& route) const;

  topic::SeededHash hash_;
  RouteTries tries_;
  NodeId home_;
  bool is_changed_ = true;
  bool is_new_ = true;
  std::map<LivenessEpoch, absl::btree_set<PackedString, PackedString::Less>> keys_by_epoch_;
  std::size_t size_ = 0;
  tenant::Ledger ledger_;
};

}  // namespace skald::dist
