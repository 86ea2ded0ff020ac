// The counters that one loop reports to the monitor, for each tenant and in total. Events are
// passed on to the client log.
//
// Part of LoopState. Sessions update their tenant's stats directly, so those are never freed.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <deque>
#include <string_view>

#include "mqtt/broker/interface/node.h"
#include "mqtt/broker/monitoring/stats.h"
#include "mqtt/broker/session/session.h"
#include "mqtt/protocol/publication.h"

namespace skald::broker {

class LoopClient;

class LoopStats {
 public:
  struct Totals {
    std::uint64_t connections = 0;        // connections opened since the loop started
    std::uint64_t refused_disk_full = 0;  // publishes refused for lack of room
    std::uint64_t stale_routes = 0;       // deliveries routed to an inbox or queue that had ended
  };

  /// All arguments must outlive this object. `now_ms` is read for the time of each event.
  LoopStats(Shared& shared, ClientLog& client_log, problem::Symptoms& symptoms,
            const mqtt::TimeMs& now_ms)
      : shared_(shared), client_log_(client_log), symptoms_(symptoms), now_ms_(now_ms) {}

  /// Returns the node-wide interned name, which stays valid for ever.
  std::string_view intern(std::string_view tenant);
  TenantStats& of(std::string_view tenant);
  /// True if this loop has served the tenant.
  bool knows(std::string_view tenant) const { return tenants_.contains(tenant); }
  Totals& totals() { return totals_; }

  /// Counts the client in its tenant's stats from now on.
  void count_in(session::Session& session, std::string_view tenant, bool is_own);
  /// These two pass an event on to the ClientLog method of the same name. A refusal is also
  /// counted.
  void refused(EventKind kind, std::string_view tenant, const LoopClient& client,
               std::string_view what);
  void done(EventKind kind, std::string_view tenant, std::string_view what,
            std::string_view client_id = {}) {
    client_log_.done(now_ms_, kind, tenant, what, client_id);
  }
  /// Counts `count` drops of a message, and adds the symptom. `subject` is its receiver, or the
  /// limit of several.
  void dropped(mqtt::Drop reason, std::string_view tenant, std::string_view subject, codec::QoS qos,
               std::string_view why, std::uint64_t count = 1);
  /// Moves the drops into the stats of their tenants.
  void take_from(mqtt::DropsByTenant& drops);
  /// Copies these counters into the report.
  void report(LoopReport& to, bool as_changes);

 private:
  struct Tenant {
    std::string_view name;  // interned
    TenantStats now{};
    TenantStats told{};
  };

  Shared& shared_;
  ClientLog& client_log_;
  problem::Symptoms& symptoms_;
  const mqtt::TimeMs& now_ms_;
  std::string_view last_tenant_;  // the last result of intern(), as a cache
  std::deque<Tenant> all_;        // sessions hold pointers into it
  std::size_t told_ = 0;          // how many of them the monitor knows
  absl::flat_hash_map<std::string_view, TenantStats*> tenants_;
  Totals totals_;
};

}  // namespace skald::broker
