#include "mqtt/broker/loop/loop_stats.h"

#include <cstring>

#include "config/problems/kinds.h"
#include "mqtt/broker/loop/loop_client.h"

namespace skald::broker {

std::string_view LoopStats::intern(std::string_view tenant) {
  if (last_tenant_ != tenant) last_tenant_ = shared_.intern(tenant);
  return last_tenant_;
}

TenantStats& LoopStats::of(std::string_view tenant) {
  const auto found = tenants_.find(tenant);
  if (found != tenants_.end()) return *found->second;
  Tenant& added = all_.emplace_back(Tenant{intern(tenant)});
  return *(tenants_[added.name] = &added.now);
}

void LoopStats::count_in(session::Session& session, std::string_view tenant, bool is_own) {
  TenantStats& stats = of(tenant);
  ++(is_own ? stats.own_clients : stats.clients);
  if (!is_own) ++stats.clients_total;
  session.use_counters(is_own ? stats.own_traffic : stats.traffic);
}

void LoopStats::refused(EventKind kind, std::string_view tenant, const LoopClient& client,
                        std::string_view what) {
  ++of(tenant).refused_by_limits;
  symptoms_.add(problem::Kind::limit_reached, tenant, what,
                [&] { return "it has refused the client " + problem::shown(client.client_id()); });
  client_log_.refused(now_ms_, kind, tenant, client, what);
}

void LoopStats::take_from(mqtt::DropsByTenant& drops) {
  for (const auto& [tenant, more] : std::exchange(drops.tenants, {}))
    of(tenant).traffic.dropped += more;
}

void LoopStats::dropped(mqtt::Drop reason, std::string_view tenant, std::string_view subject,
                        codec::QoS qos, std::string_view why, std::uint64_t count) {
  of(tenant).traffic.dropped[reason] += count;
  symptoms_.add(qos == codec::QoS::at_most_once ? problem::Kind::messages_skipped
                                                : problem::Kind::messages_dropped,
                tenant, {subject, label_of(reason)}, [why] { return why; });
}

/// Sessions count without telling anybody. Comparing once a second is cheaper than a mark for each
/// packet.
void LoopStats::report(LoopReport& to, bool as_changes) {
  std::size_t index = 0;
  for (Tenant& one : all_) {
    if (as_changes && index++ < told_ && std::memcmp(&one.now, &one.told, sizeof one.now) == 0)
      continue;
    TenantStats& stats = to.tenants.emplace_back(one.name, one.now).second;
    if (as_changes) add_fields(stats, std::exchange(one.told, one.now), -1);
    add_fields(stats.traffic, stats.own_traffic);
  }
  if (as_changes) told_ = all_.size();
  to.connections_total = totals_.connections;
}

}  // namespace skald::broker
