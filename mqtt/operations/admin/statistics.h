// Sums up the reports of a node's loops and stores, once a second. `stats`, `usage`, `meters`, the
// metrics and $SYS all come from these sums.
//
// A pure value, owned by the monitor for one liveness epoch. A loop or store is asked again only
// when it has answered, so requests do not pile up at a hung one. The history has one reading for
// every 10 s of the last hour.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "config/base/store_kind.h"
#include "mqtt/access/auth/creations.h"
#include "mqtt/operations/admin/node.h"
#include "mqtt/operations/admin/operations/overview.h"
#include "mqtt/operations/admin/stats.h"
#include "mqtt/operations/problems/readings.h"
#include "mqtt/state/journal/entry.h"

namespace skald::admin {

class Statistics {
 public:
  /// Send `what` to each of them.
  struct Wanted {
    ReportWanted what;
    std::vector<std::uint16_t> loops{};
    std::vector<StoreKind> stores{};
  };
  /// What no report has.
  struct Process {
    mqtt::DropsByTenant drops{};  ///< of stores, bridges and sinks, since the last round
    tenant::BudgetUse connections{};
    std::vector<tenant::BudgetReading> budgets{};  ///< further ones
    NodeStats stats{};                             ///< CPU, memory, failed logins, and HTTP
  };
  /// The shell publishes the last three for admin::Node.
  struct Round {
    TenantsBefore changed;
    ReadingsByTenant readings{};  ///< of those tenants
    /// Tenants whose earlier readings and values of $SYS are void. Erase them first.
    auth::TenantNames ended{};
    std::shared_ptr<const std::vector<NodeStats>> history{};
    std::shared_ptr<const std::vector<tenant::BudgetOutlook>> outlook{};
  };

  /// `node` must outlive this object.
  explicit Statistics(const Node& node);

  /// Call it once a second.
  Wanted begin_round();
  /// Both return true if all have reported. The caller must then call complete().
  bool take(LoopReport report);
  bool take(StoreReport report);
  Round complete(Process process);

  /// Sets `unanswered` and `clients`.
  void add_to(problem::Readings& readings) const;
  /// The tenants that have begun to read $SYS since the last call.
  std::vector<std::string> take_sys_readers() { return std::exchange(sys_readers_, {}); }

  /// False until the first round is complete.
  bool has_sums() const { return !history_.empty(); }
  const NodeSummary& summary() const { return summary_; }
  const journal::Minute& totals() const { return totals_; }
  const std::vector<LoopReport>& loops() const { return loops_; }
  /// In the order of kStoreKinds.
  const std::vector<StoreReport>& stores() const { return stores_; }
  std::uint64_t uptime_s() const { return (node_.monotonic_us() - started_us_) / 1'000'000; }

 private:
  bool has_answered(std::size_t index);
  void forget_ended_tenants();
  void forget(const std::string& tenant);
  void add_to_history(NodeStats stats);
  std::vector<tenant::BudgetOutlook> outlook_of(const Process& process);

  const Node& node_;
  const std::uint64_t started_us_ = node_.monotonic_us();
  const std::uint64_t counts_since_ms_ = node_.wall_ms();
  std::vector<LoopReport> loops_;
  std::vector<StoreReport> stores_;
  // For each loop, and then each store: when it was asked; 0 once it has answered.
  std::vector<std::uint64_t> asked_us_;
  bool has_asked_loops_ = false;  // a node that does not serve yet has only stores
  NodeSummary summary_;
  TenantsBefore before_;                              // of this round
  std::map<std::string_view, std::uint64_t> fleets_;  // the clients of each tenant that has any
  std::vector<std::string> sys_readers_;
  auth::CreationWatch creations_;
  auth::TenantNames ended_;  // in this round
  tenant::Outlook outlook_;
  std::vector<NodeStats> history_;  // ends with the current values
  journal::Minute totals_;
};

}  // namespace skald::admin
