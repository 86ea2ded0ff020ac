// The operations (operation.h) on tenants and their limits.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "config/tenant_settings.h"
#include "mqtt/operations/admin/operations/cleaning.h"
#include "mqtt/operations/admin/operations/operation.h"
#include "mqtt/operations/admin/operations/views.h"

namespace skald::admin {

struct TenantInfo {
  std::string name;       ///< the tenant's name, such as "shop"
  std::string source;     ///< where it is defined: one of "file", "stored" or "deleted"
  bool disabled = false;  ///< its clients are refused
  bool purging = false;   ///< it is deleted, and cannot be added again yet
  SKALD_RECORD(name, source, disabled, purging)
};

struct Tenants {
  std::vector<TenantInfo> tenants;  ///< the tenants, by name
  bool more = false;                ///< there are more rows
  SKALD_RECORD(tenants, more)
};

struct ListTenants : AccountPage {
  using Answer = Tenants;
  static constexpr OperationInfo kInfo{
      .name = "tenants",
      .help = "list stored tenants and those from this node's files",
      .role = config::Role::read,
      .confinement = Confinement::by_accounts,
      .handler = {Handler::records}};

  static std::string view(const Tenants& answer, const ClusterStatus& status) {
    Rows rows = {{"TENANT", "SOURCE", "STATE"}};
    for (const TenantInfo& one : answer.tenants) {
      const char* state = one.disabled ? "disabled" : "enabled";
      if (one.source == "deleted") state = one.purging ? "purging" : "purged";
      rows.push_back({one.name, one.source, state});
    }
    return table(rows) + below({}, status, answer.more);
  }
};

struct AddTenant : Named {
  static constexpr OperationInfo kInfo{.name = "tenant-add",
                                       .help = "create a tenant; `limit` changes its settings",
                                       .role = config::Role::operate,
                                       .handler = {Handler::records}};
};

struct DisableTenant : Named {
  static constexpr OperationInfo kInfo{.name = "tenant-disable",
                                       .help = "close a tenant's connections, refuse new ones",
                                       .role = config::Role::operate,
                                       .handler = {Handler::records}};
};

struct EnableTenant : Named {
  static constexpr OperationInfo kInfo{.name = "tenant-enable",
                                       .help = "let a disabled tenant's clients in again",
                                       .role = config::Role::operate,
                                       .handler = {Handler::records}};
};

struct DeleteTenant : Deletion {
  static constexpr OperationInfo kInfo{
      .name = "tenant-delete",
      .help = "delete a tenant without users, and all its data",
      .details =
          "The cluster purges the data by itself; see `purging` in the list of deleted tenants.",
      .role = config::Role::operate,
      .handler = {Handler::records}};
};

inline Words limit_names() {
  static const auto kNames = names_of(config::tenant_rows());
  return kNames;
}

/// One limit of a tenant. An on/off setting has the values 0 and 1.
struct LimitInfo {
  std::string tenant;            ///< the tenant that has this limit
  std::string name;              ///< the limit. One of limit_names()
  std::uint64_t value = 0;       ///< the value in force; for a switch 0 or 1; for a word its index
  std::uint64_t configured = 0;  ///< the value configured on the asked node
  bool changed = false;          ///< an operator has overridden the configured value
  /// `used` is valid. Only totals are counted, and most of them only once their limit is set.
  bool counted = false;
  /// The usage in the whole cluster. For a rate limit, this is the demand in the last second.
  std::uint64_t used = 0;
  SKALD_RECORD(tenant, name, value, configured, changed, counted, used)
};

struct Limits {
  NodeId asked;                   ///< the node that was asked
  std::vector<LimitInfo> limits;  ///< the limits
  bool more = false;              ///< there are more rows
  SKALD_RECORD(asked, limits, more)
};

struct ListLimits {
  using Answer = Limits;
  static constexpr OperationInfo kInfo{
      .name = "limits",
      .help = "limits of a tenant, and their use across the cluster",
      .role = config::Role::read,
      .confinement = Confinement::by_tenant,
      .handler = {Handler::parts, Handler::own}};

  std::string tenant;

  Parameters parameters() {
    return {{"tenant", as_name(&tenant), "[tenant]",
             "tenant to show; omit it for the limits that are set for any tenant"}};
  }
  static std::string view(const Limits& answer, const ClusterStatus&) {
    if (answer.limits.empty()) return "No tenant has limits of its own.\n";
    Rows rows = {{"TENANT", "LIMIT", "VALUE", "USED", "CHANGED"}};
    for (const LimitInfo& one : answer.limits) {
      rows.push_back({one.tenant, one.name, std::to_string(one.value),
                      one.counted ? std::to_string(one.used) : "-",
                      one.changed ? "from " + std::to_string(one.configured) : "-"});
    }
    return table(rows) + (answer.more ? "There are more: name a tenant.\n" : "");
  }
};

struct SetLimit {
  static constexpr OperationInfo kInfo{
      .name = "limit",
      .help = "change a limit of a tenant, on all nodes",
      .details = "Without a value, the limit returns to its configured value.",
      .role = config::Role::operate};

  std::string tenant;
  std::string name;
  std::string value;
  std::vector<std::string> seen{};

  Parameters parameters() {
    return {tenant_parameter(tenant, "tenant"),
            {"name", one_of(&name, limit_names()), "name",
             "name of the limit, such as TotalConnections", kRequired},
            {"value",
             holding(&value, BoundedField::Holds::setting),
             {},
             "a number, true or false, or a word, as the limit takes it"}};
  }
  /// Converts a value with a unit into a number.
  Status check() {
    for (const config::TenantRow& row : config::tenant_rows()) {
      if (row.name == name && row.words.empty() && row.value_of(value) >= 0)
        value = std::to_string(row.value_of(value));
    }
    return {};
  }
};

/// The traffic of one tenant on one node.
struct MeterReading {
  NodeId node;                       ///< the node that has counted
  std::uint64_t since_ms = 0;        ///< when the counters began at 0, in ms since 1970
  std::uint64_t clients = 0;         ///< the clients that are connected now
  std::uint64_t connects = 0;        ///< the connections so far
  std::uint64_t received = 0;        ///< messages from clients
  std::uint64_t sent = 0;            ///< messages to clients
  std::uint64_t received_bytes = 0;  ///< bytes of all MQTT packets from clients
  std::uint64_t sent_bytes = 0;      ///< bytes of all MQTT packets to clients
  SKALD_RECORD(node, since_ms, clients, connects, received, sent, received_bytes, sent_bytes)
};

struct TenantMeters {
  std::string tenant;               ///< the tenant's name
  std::vector<MeterReading> nodes;  ///< its counters on each node
  SKALD_RECORD(tenant, nodes)
};

struct Meters {
  Scope scope;                        ///< the nodes that have answered
  std::vector<TenantMeters> tenants;  ///< the tenants, by name
  bool more = false;                  ///< there are more rows
  SKALD_RECORD(scope, tenants, more)
};

struct ListMeters {
  using Answer = Meters;
  static constexpr OperationInfo kInfo{
      .name = "meters",
      .help = "the messages, bytes and connections of each tenant, for billing",
      .details =
          "Each node counts from its `since_ms`. Add up the growth for each `node` and `since_ms`.",
      .role = config::Role::read,
      .confinement = Confinement::by_tenant,
      .handler = {Handler::parts, Handler::own, Handler::all}};

  std::string tenant{};
  std::string after{};
  std::uint64_t limit = kRowsUsual;

  Parameters parameters() {
    return {{"tenant", as_name(&tenant), "--tenant", "only this tenant"},
            {"after", as_name(&after), "--after", "last tenant of the previous page"},
            limit_parameter(limit)};
  }
  void merge(Meters& whole, Meters& part) const {
    std::erase_if(part.tenants, [&whole](const TenantMeters& one) {
      const auto at =
          std::ranges::lower_bound(whole.tenants, one.tenant, {}, &TenantMeters::tenant);
      if (at == whole.tenants.end() || at->tenant != one.tenant) return false;
      at->nodes.insert(at->nodes.end(), one.nodes.begin(), one.nodes.end());
      return true;
    });
    whole.more |= join(whole.tenants, part.tenants, &TenantMeters::tenant, rows_of(limit));
  }
  static std::string view(const Meters& answer, const ClusterStatus& status) {
    using M = MeterReading;
    Rows rows = {
        {"TENANT", "CLIENTS", "CONNECTS", "RECEIVED", "SENT", "BYTES RECEIVED", "BYTES SENT"}};
    for (const TenantMeters& one : answer.tenants) {
      rows.push_back({one.tenant});
      for (const auto figure : {&M::clients, &M::connects, &M::received, &M::sent,
                                &M::received_bytes, &M::sent_bytes}) {
        std::uint64_t sum = 0;
        for (const MeterReading& node : one.nodes) sum += node.*figure;
        rows.back().push_back(std::to_string(sum));
      }
    }
    return table(rows) + below(answer.scope, status, answer.more);
  }
};

inline constexpr Task<ListTenants, AddTenant, DisableTenant, EnableTenant, PurgeTenant,
                      DeleteTenant, ListLimits, SetLimit, ListMeters>
    kTenantsTask{"Tenants"};

}  // namespace skald::admin
