// Exchanges the tenants' usage with the other nodes, so that limits apply to the whole cluster.
//
// Each node publishes its usage as an entry in the gossip registry, so a lost message only delays
// an update. A second entry has the changes since the first (UseNews).
//
// The usage of an unreachable node is not counted, because its clients are reconnecting to other
// nodes and need the quota there. A pure value, owned by the cluster actor.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "config/base/ids.h"
#include "config/base/result.h"
#include "mqtt/access/tenant/node_use.h"

namespace skald::tenant {

class UsageExchange {
 public:
  /// The argument for Usage::heard() or, if it has only changes, for Usage::heard_changes().
  struct Update {
    NodeId node;
    bool is_whole = true;
    NodeUse use{};
    Status decoded{};  ///< if it has failed, `use` is empty
  };

  /// Announces the result of Usage::news() through a gossip::Gossip.
  static void tell(auto& gossip, const std::optional<UseNews>& news) {
    if (!news) return;
    if (news->is_whole) gossip.set(kWholeKey, encode(*news));
    gossip.set(kChangesKey, news->is_whole ? "" : encode(*news));
  }
  /// Reads a gossip::Registry. Call it when that has changed, and when a node appears or is lost.
  /// `heard` are the members of the cluster that this node hears from.
  std::vector<Update> learn(const auto& registry, const auto& heard) {
    std::map<NodeId, Entries> all;
    for (const NodeId node : heard) {
      const auto* whole = registry.find(node, kWholeKey);
      if (whole == nullptr) continue;
      all[node].whole = {whole->version, whole->value};
      if (const auto* changes = registry.find(node, kChangesKey))
        all[node].changes = {changes->version, changes->value};
    }
    return learn(all);
  }

 private:
  static constexpr std::string_view kWholeKey = "tenants";
  static constexpr std::string_view kChangesKey = "tenants.changes";
  struct Entry {
    std::uint64_t version = 0;
    std::string_view value;
  };
  struct Entries {
    Entry whole;
    Entry changes;
  };

  std::vector<Update> learn(const std::map<NodeId, Entries>& all);

  std::map<NodeId, std::uint64_t> counted_;  // the version of each node's newest entry
};

}  // namespace skald::tenant
