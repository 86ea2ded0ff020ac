// Counts each tenant's usage against its *totals*: tenant-wide limits on the same resources that
// BifroMQ throttles.
//
// This class reads no clock; callers pass the time. There are three kinds of usage:
// * An *amount* (connections, subscriptions) is taken and later given back. It is counted even if
//   it has no limit.
// * *Stored* usage outlives connections (persistent sessions, their subscriptions and bytes). The
//   ranges report it, also after a restart. Before a loop asks a range to store more, it *reserves*
//   the amount, so that concurrent requests cannot exceed the limit.
// * A *rate* is a token bucket that refills in one second, and is tracked only if it has a limit. A
//   request may overdraw a non-empty bucket, so even a very large publish eventually gets through.
//
// In a cluster, nodes report their usage to each other (node_use.h), and a tenant's limit applies
// to the sum. The nodes can exceed it by whatever they admit before the reports arrive. A node may
// use the part of a rate limit that the other nodes do not need, and at least an equal share.
//
// An entry is created for each tenant whose limits are set or whose usage is counted on this node,
// and is never removed. Of every other node, only the latest report is kept.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "config/base/ids.h"
#include "config/tenant_settings.h"
#include "mqtt/access/tenant/budget.h"
#include "mqtt/access/tenant/node_use.h"

namespace skald::tenant {

class Usage {
 public:
  using Total = config::TenantKey;  // only the keys from total_connections on

  Usage() = default;
  Usage(const Usage&) = delete;
  Usage& operator=(const Usage&) = delete;

  /// Sets the limits of a tenant. Usage that already exceeds them is not revoked.
  void set_limits(std::string_view tenant, const config::TenantSettings& settings);
  /// Removes all limits; counts stay.
  void clear_limits();

  /// Adds `amount` to the tenant's usage. If that would exceed the limit, counts a refusal and
  /// returns false instead.
  bool take(std::string_view tenant, Total total, std::uint64_t amount = 1);
  /// Like take() for one connection. If `is_shared`, it is also refused when the tenant has its
  /// share of connections(). Give it back as `total_connections`.
  bool take_connection(std::string_view tenant, bool is_shared);
  /// The connections of this node. Its owner sets the size.
  Budget& connections() { return connections_; }
  /// Takes one unit even if that exceeds the limit. Use it to replace a unit that is about to be
  /// given back.
  void add(std::string_view tenant, Total total);
  /// Requires: the amount was taken before.
  void give_back(std::string_view tenant, Total total, std::uint64_t amount = 1);
  bool spend(std::string_view tenant, Total rate, std::uint64_t amount, std::uint64_t now_ms);

  /// Reserves room for `amount` until release(), up to `beyond` above the limit. Returns false if
  /// there is none now.
  bool reserve(std::string_view tenant, Total total, std::uint64_t amount = 1,
               std::uint64_t beyond = 0);
  void release(std::string_view tenant, Total total, std::uint64_t amount = 1);
  /// 0: none.
  std::uint64_t limit(std::string_view tenant, Total total) const;
  /// Returns true, and counts a refusal, if `amount` would exceed the limit. Pending reservations
  /// are ignored.
  bool exhausted(std::string_view tenant, Total total, std::uint64_t amount = 1);
  /// Adds `difference` to the tenant's stored amount. Each local replica reports its changes this
  /// way.
  void stored(std::string_view tenant, Total total, std::int64_t difference);
  /// Like stored(), but only for ranges that this node leads. This part is reported to other nodes.
  void led(std::string_view tenant, Total total, std::int64_t difference);

  /// This node's usage, to be sent to the other nodes; absent if it is unchanged since the last
  /// call. Call it a few times a second.
  std::optional<UseNews> news(std::uint64_t now_ms);
  /// Records the usage that `node` has reported. `use` is empty if the node is unreachable.
  void heard(NodeId node, NodeUse use);
  /// The same for news that are not whole.
  void heard_changes(NodeId node, const NodeUse& changes);
  /// Makes news() report zero usage from now on. This frees room under the limits for this node's
  /// clients, which are about to move to other nodes.
  void leave();
  /// Sets whether this node has a replica of every range; the default is true. If it has, the
  /// node's own count of stored amounts is exact. If not, it relies on reports from the ranges'
  /// leaders.
  void set_has_all(bool has_all) { has_all_ = has_all; }

  /// The limit and the current usage of one resource of one tenant.
  struct Limited {
    std::string tenant;
    Total total{};
    std::uint64_t limit = 0;
    std::uint64_t used = 0;  ///< on this node; 0 for a rate
    /// The usage of all nodes, as far as this node knows. For a rate, the demand in the last
    /// second.
    std::uint64_t used_by_all = 0;
    std::uint64_t refused = 0;
  };
  /// Lists each tenant's limited resources, for at most `tenants_max` tenants from `first` on.
  std::vector<Limited> limited(std::size_t tenants_max, std::string_view first = {}) const;

  std::uint64_t in_use(std::string_view tenant, Total total) const;
  std::uint64_t refused(std::string_view tenant, Total total) const;

 private:
  struct Meter {
    std::uint64_t limit = 0;  // 0: none
    std::uint64_t used = 0;   // the amount taken; for a rate, the demand in the last second
    std::uint64_t stored = 0;
    std::uint64_t reserved = 0;
    std::uint64_t refused = 0;
    std::uint64_t led = 0;             // the part of `stored` that is reported to other nodes
    std::uint64_t used_elsewhere = 0;  // summed over the reports of the other nodes
    std::uint64_t led_elsewhere = 0;
    // The following fields are only for rates.
    std::uint64_t part = 0;  // this node's share per second, in thousandths of a unit
    std::int64_t left = 0;   // tokens in the bucket, in millionths of a unit
    std::uint64_t filled_ms = 0;
    std::uint64_t asked = 0;  // demand since measured_ms_
  };
  using Meters = std::array<Meter, config::kTenantTotals>;

  static std::size_t index(Total total);
  Meter& meter(std::string_view tenant, Total total);
  const Meter* find(std::string_view tenant, Total total) const;
  std::uint64_t used_by_all(const Meter& one) const;
  bool fits(const Meter& one, std::uint64_t more, std::uint64_t beyond = 0) const {
    return one.limit == 0 || used_by_all(one) + more <= one.limit + beyond;
  }
  void changed(std::string_view tenant, const Meter& one);
  static std::vector<TotalUse> totals_of(const Meters& meters);
  void measure_rates(std::uint64_t now_ms);
  void count_others(std::string_view tenant);

  absl::flat_hash_map<std::string_view, Meters*> by_name_;
  std::deque<std::pair<const std::string, Meters>> tenants_;
  using Some = std::map<std::string_view, Meters*>;
  Some limited_;                  // the tenants that have a limit
  Some changed_;                  // since the last whole report
  Some asking_;                   // those with a recent demand for some rate
  std::size_t changes_left_ = 0;  // how many more may be told until a whole report is cheaper
  Budget connections_;
  std::map<NodeId, NodeUse> others_;
  bool has_all_ = true;
  bool is_news_ = true;
  bool leaves_ = false;
  std::uint64_t measured_ms_ = 0;
};

}  // namespace skald::tenant
