// The node, as operations see it: its clocks, and the snapshots that its threads publish.
//
// Any thread may call it, and no call waits for another thread's work. The shell is
// actors/state/node_view.h in production, and tests/sim/nodes/node_view.h in the simulator.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "config/base/ids.h"
#include "config/base/wall_time.h"
#include "config/options.h"
#include "mqtt/access/records/table.h"
#include "mqtt/access/tenant/outlook.h"
#include "mqtt/access/tenant/storage_budgets.h"
#include "mqtt/access/tenant/usage.h"
#include "mqtt/broker/dispatch/receivers.h"
#include "mqtt/node/state.h"
#include "mqtt/operations/admin/tenant_readings.h"
#include "mqtt/setup/rules_in_force.h"
#include "mqtt/state/retain/snapshot.h"

namespace skald::admin {

struct NodeStats;

class Node {
 public:
  /// Those of the node's start.
  virtual const config::Options& options() const = 0;
  virtual NodeId id() const = 0;
  /// Requires: state().has_loops(), or a call from a loop.
  virtual LivenessEpoch epoch() const = 0;
  virtual std::size_t loops() const = 0;
  /// Requires: state().has_stores().
  virtual bool has_cluster() const = 0;

  /// Node time and wall time, in ms since 1970.
  virtual std::uint64_t now_ms() const = 0;
  virtual std::uint64_t wall_ms() const = 0;
  virtual WallTime wall_time() const = 0;
  virtual std::uint64_t monotonic_us() const = 0;
  /// The monotonic time in which kv/timing.h counts.
  virtual std::uint64_t cluster_us() const = 0;
  /// Bits that nobody can guess, for secrets and salts.
  virtual std::uint64_t random() const = 0;

  virtual node::State state() const = 0;
  /// Why the node does not serve yet; empty once it does.
  virtual std::string waits_for() const = 0;
  virtual bool has_lease() const = 0;
  /// When all loops and stores last answered the monitor, by monotonic_us().
  virtual std::uint64_t answered_us() const = 0;
  virtual std::uint32_t level() const = 0;

  virtual setup::RulesRef rules() const = 0;
  /// Null until the first loop has compared the node's file with the records.
  virtual std::shared_ptr<const setup::FileOutcome> file_outcome() const = 0;
  /// Never null.
  virtual records::TableRef records() const = 0;
  /// Those of the files and of the records.
  auth::DirectoryRef users() const { return rules()->users->with(records()); }
  virtual dispatch::ReceiverTries receivers() const = 0;
  /// Null until the retain store has published its messages.
  virtual std::shared_ptr<const retain::RetainSnapshot> retained() const = 0;

  virtual tenant::StorageBudgets& budgets() const = 0;
  /// See tenant::Usage::limited().
  virtual std::vector<tenant::Usage::Limited> limited(std::string_view tenant) const = 0;
  // The following are from the last Statistics::Round. The pointers are null before the first.
  virtual ReadingsByTenant readings(std::string_view first, std::size_t most) const = 0;
  std::optional<TenantReadings> readings_of(std::string_view tenant) const {
    const ReadingsByTenant one = readings(tenant, 1);
    return one.contains(tenant) ? std::optional(one.begin()->second) : std::nullopt;
  }
  virtual std::shared_ptr<const std::vector<NodeStats>> history() const = 0;
  virtual std::shared_ptr<const std::vector<tenant::BudgetOutlook>> outlook() const = 0;

 protected:
  ~Node() = default;
};

}  // namespace skald::admin
