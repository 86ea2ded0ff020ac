// The operation (operation.h) that shows the budgets and their holders (docs/guides/room.md).
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "mqtt/operations/admin/operations/cluster_status.h"
#include "mqtt/operations/admin/operations/operation.h"

namespace skald::admin {

/// One budget of one node.
struct BudgetInfo {
  std::string budget;           ///< the resource, such as "disk"
  NodeId node;                  ///< the node that has it
  std::string unit;             ///< of its numbers: one of "bytes" or "count"
  std::uint64_t size = 0;       ///< the whole budget
  std::uint64_t free = 0;       ///< the part that nobody holds
  bool full = false;            ///< a tenant has used up its share, or nothing is free
  std::uint64_t full_in_s = 0;  ///< time left at the present rate; 0: not in sight, or full
  bool counts = true;           ///< false while the node is drained, or its disk refuses writes
  SKALD_RECORD(budget, node, unit, size, free, full, full_in_s, counts)
};

/// A tenant's part of a budget, on the node where it has the least room.
struct ShareInfo {
  std::string budget;           ///< the resource, such as "disk"
  std::string tenant;           ///< the tenant that holds a part of it
  NodeId node;                  ///< the node where the tenant has the least room
  std::string unit;             ///< of its numbers: one of "bytes" or "count"
  std::uint64_t held = 0;       ///< the part that the tenant holds
  std::uint64_t share = 0;      ///< the amount at which it stops, if no other tenant grows
  bool full = false;            ///< the tenant has used up its share
  std::uint64_t full_in_s = 0;  ///< time left at the present rate; 0: not in sight, or full
  bool counts = true;           ///< false while the node is drained, or its disk refuses writes
  SKALD_RECORD(budget, tenant, node, unit, held, share, full, full_in_s, counts)
};

/// A persistent session, a queue or the partition of a stream that has messages; or the Sparkplug
/// births in the queue of a sink.
struct HolderInfo {
  std::string kind;  ///< one of "session", "queue", "stream" or "births" (of Sparkplug, in a sink)
  std::string tenant;              ///< its tenant
  std::string name;                ///< the client id, or the name of the queue or stream
  std::uint64_t messages = 0;      ///< the number of its messages
  std::uint64_t bytes = 0;         ///< their size
  bool connected = false;          ///< it has a client or consumer
  std::uint64_t used_percent = 0;  ///< of its nearest limit: its own, or its tenant's share
  SKALD_RECORD(kind, tenant, name, messages, bytes, connected, used_percent)
};

struct RoomUsage {
  Scope scope;                      ///< the nodes that have answered
  std::vector<BudgetInfo> budgets;  ///< each budget of each node
  std::vector<ShareInfo> tenants;   ///< the tenants' parts, by budget, and the largest first
  std::vector<HolderInfo> holders;  ///< the sessions, queues and streams, the largest first
  SKALD_RECORD(scope, budgets, tenants, holders)
};

/// Rounds down, and stops at 100.
std::uint64_t percent_of(std::uint64_t part, std::uint64_t whole);

struct ShowUsage {
  using Answer = RoomUsage;
  static constexpr OperationInfo kInfo{
      .name = "usage",
      .help = "each budget, its largest tenants and holders, and when it will be full",
      .details =
          "`limit` applies to the holders, and to the tenants of each budget. With a `tenant`, "
          "`budgets` is empty. `full_in_s` is 0 if that is not in sight, or if `full` is true.",
      .role = config::Role::read,
      .confinement = Confinement::by_tenant,
      .handler = {Handler::parts, Handler::own | Handler::inbox, Handler::all}};

  std::string tenant{};
  std::uint64_t limit = 5;

  Parameters parameters() {
    return {{"tenant", as_name(&tenant), "--tenant", "only this tenant"}, limit_parameter(limit)};
  }
  bool includes(std::string_view name) const { return tenant.empty() || tenant == name; }
  void merge(RoomUsage& whole, RoomUsage& part) const;
  static std::string view(const RoomUsage& answer, const ClusterStatus& status);
};

}  // namespace skald::admin
