#include "mqtt/broker/monitoring/loop_stats.h"

#include "config/problems/kinds.h"
#include "mqtt/broker/connections/connection.h"

namespace skald::broker {

std::string_view LoopStats::intern(std::string_view tenant) {
  if (last_tenant_ != tenant) last_tenant_ = shared_.intern(tenant);
  return last_tenant_;
}

TenantStats& LoopStats::of(std::string_view tenant) {
  const auto found = tenants_.find(tenant);
  return found != tenants_.end() ? found->second : tenants_[intern(tenant)];
}

void LoopStats::count_in(session::Session& session, std::string_view tenant) {
  TenantStats& stats = of(tenant);
  ++stats.clients;
  ++stats.clients_total;
  session.use_counters(stats.traffic);
}

void LoopStats::refused(EventKind kind, std::string_view tenant, const Connection& connection,
                        std::string_view what) {
  ++of(tenant).refused_by_limits;
  symptoms_.add(problem::Kind::limit_reached, tenant, what, [&] {
    return "it has refused the client " + problem::shown(connection.client_id());
  });
  client_log_.refused(now_ms_, kind, tenant, connection, what);
}

void LoopStats::dropped(std::string_view tenant, std::string_view subject, codec::QoS qos,
                        std::string_view why) {
  symptoms_.add(qos == codec::QoS::at_most_once ? problem::Kind::messages_skipped
                                                : problem::Kind::messages_dropped,
                tenant, subject, why);
}

void LoopStats::report(LoopReport& to) const {
  to.tenants = {tenants_.begin(), tenants_.end()};
  to.connections_total = totals_.connections;
  to.refused_disk_full = totals_.refused_disk_full;
  to.stale_routes = totals_.stale_routes;
}

}  // namespace skald::broker
