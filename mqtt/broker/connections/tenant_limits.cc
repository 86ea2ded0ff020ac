#include "mqtt/broker/connections/tenant_limits.h"

#include <absl/strings/string_view.h>

#include <algorithm>

#include "config/limits.h"
#include "config/problems/kinds.h"
#include "mqtt/access/tenant/budget_guards.h"
#include "mqtt/broker/connections/connection.h"
#include "mqtt/broker/session/configured_limits.h"
#include "mqtt/protocol/topic/topic.h"
#include "mqtt/state/queue/types.h"

namespace skald::broker {

using codec::ReasonCode;
using config::TenantKey;
using session::Session;

namespace {

absl::string_view key(std::string_view tenant) { return {tenant.data(), tenant.size()}; }

/// A sink must get every message in its queue, whatever limits its tenant sets for clients.
constexpr session::Limits kSinkLimits{.max_packet_size = codec::kMaxVarint,
                                      .max_inflight = queue::kMaxCredit,
                                      .max_topic_levels = config::kMaxTopicLevels + 2,
                                      .output_high_water_bytes = 1 << 20};

session::Limits for_own_client(auth::ClientKind kind, session::Limits limits) {
  // A rule publishes for all clients of its tenant, so the rates of a single client do not apply.
  if (kind == auth::ClientKind::rule) {
    limits.publishes_per_second = 0;
    limits.bytes_in_per_second = 0;
  }
  // The configuration limits a bridge's filters, and its notes must not displace any of them. An
  // operator's client empties that session.
  if (kind == auth::ClientKind::bridge || kind == auth::ClientKind::operator_)
    limits.max_subscriptions = UINT32_MAX;
  if (kind == auth::ClientKind::bridge) {
    limits.wildcard_available = true;          // the node has set their routes already
    limits.refuses_by_ack = true;              // so that it knows which message can never pass
    limits.subscription_ids_available = true;  // see mqtt/connectors/bridge/topic_map.h
  }
  return limits;
}

}  // namespace

/// Interns the limits. They are never freed, because sessions keep pointers to them.
const session::Limits* TenantLimits::keep(const session::Limits& limits) {
  const auto found = std::find(kept_.begin(), kept_.end(), limits);
  return found != kept_.end() ? &*found : &kept_.emplace_back(limits);
}

void TenantLimits::set(const config::Options& options) {
  node_limits_ = keep(session::node_limits(options.mqtt));
  loop_.workspace.limits = *node_limits_;
  tenants_.clear();
  renewed_.clear();
  fan_out_.clear();
  for (const config::TenantOptions& one : options.tenants) {
    tenants_[one.name] = keep(session::limits_of(options.mqtt, one.settings));
    const dispatch::FanOut fan_out{
        .max_groups = static_cast<std::uint32_t>(one.settings.get(TenantKey::max_group_fanout)),
        .rated = one.settings.is_set(TenantKey::total_transient_fan_out_bytes_per_seconds)};
    if (fan_out != dispatch::FanOut{}) fan_out_[one.name] = fan_out;
  }
  loop_.dispatch.limit_fan_out(fan_out_.empty() ? nullptr : this);
  a_configured_ = options.tenants.empty() ? "" : options.tenants.front().name;
  count_tenants();
}

void TenantLimits::count_tenants() {
  std::set<std::string> names = loop_.authority.directory().some_tenants(2);
  if (!a_configured_.empty()) names.insert(a_configured_);
  has_several_ =
      names.size() > 1 || tenants_.size() > 1 || !SKALD_GUARD(budget::Guard::kAloneTakesAll);
}

const session::Limits& TenantLimits::of(std::string_view tenant) const {
  const auto found = tenants_.find(key(tenant));
  return found == tenants_.end() ? *node_limits_ : *found->second;
}

const session::Limits& TenantLimits::of(const Connection& connection, std::string_view tenant) {
  if (!connection.peer().own) return of(tenant);
  return *keep(for_own_client(connection.peer().own->kind, of(tenant)));
}

ReasonCode TenantLimits::enter(Connection& connection) {
  if (connection.identity()->kind == auth::ClientKind::sink)
    return connection.session().use_limits(kSinkLimits);
  const std::string& tenant = connection.identity()->tenant;
  const ReasonCode reason = connection.session().use_limits(of(connection, tenant));
  if (reason != ReasonCode::success || connection.identity()->is_own()) return reason;
  if (!loop_.node.usage.spend(tenant, TenantKey::total_connect_per_second, 1, loop_.now_ms)) {
    if (!connection.tried_again) {
      loop_.stats.refused(EventKind::out_of_tenant_resource, tenant, connection, "connect rate");
    }
    return ReasonCode::connection_rate_exceeded;
  }
  has_vouched_ |= loop_.authority.directory().has_vouchers() && tenant != auth::kDefaultTenant;
  // Do not refuse yet if the tenant is at its connection limit. The client may be replacing its own
  // earlier connection, which is known only once its session is attached.
  if (!connection.counted)
    connection.counted = loop_.node.usage.take_connection(
        tenant, shares_connections() && SKALD_GUARD(budget::Guard::kConnectionShare));
  return ReasonCode::success;
}

bool TenantLimits::has_place(const Connection& connection) {
  return connection.counted || connection.identity()->is_own();
}

void TenantLimits::renew(Session& session) {
  const session::Limits& before = session.limits();
  if (&before == &kSinkLimits) return;
  const session::Limits& now = of(Connection::of(session), session.tenant());
  const session::Limits*& renewed = renewed_[{&before, &now}];
  if (renewed == nullptr) renewed = keep(session::limits_after(before, now));
  session.renew_limits(*renewed);
}

void TenantLimits::leave(Connection& connection) {
  if (!connection.counted) return;
  connection.counted = false;
  loop_.node.usage.give_back(connection.identity()->tenant, TenantKey::total_connections);
}

/// The memory of a transient subscription on its loop.
static tenant::Amount cost_on_loop(std::string_view filter) {
  return {0, tenant::cost_of_path(filter).memory + filter.size()};
}

/// The first few short filters count as a part of their connection, so that the consumers of a full
/// tenant can always subscribe.
static bool needs_room(const Session& session, std::string_view filter) {
  constexpr std::size_t kFreeFilters = 4, kFreeBytes = 1024;
  return cost_on_loop(filter).memory > kFreeBytes ||
         (session.subscriptions() != nullptr && session.subscriptions()->size() >= kFreeFilters);
}

bool TenantLimits::take_subscription(const Session& session, std::string_view filter) {
  const bool shared = topic::is_shared(filter);
  if (needs_room(session, filter) && !Connection::of(session).identity()->is_own() &&
      !loop_.accounts.reserve(session.tenant(), cost_on_loop(filter), tenant::Place::everywhere) &&
      SKALD_GUARD(budget::Guard::kFilterCharged)) {
    loop_.stats.refused(EventKind::out_of_tenant_resource, session.tenant(),
                        Connection::of(session), StorageAccounts::kUsedUp);
    return false;
  }
  tenant::Totals& usage = loop_.node.usage;
  const bool taken =
      Connection::of(session).identity()->is_own() ||
      (usage.spend(session.tenant(), TenantKey::total_transient_subscribe_per_second, 1,
                   loop_.now_ms) &&
       usage.take(session.tenant(), shared ? TenantKey::total_shared_subscriptions
                                           : TenantKey::total_transient_subscriptions));
  if (taken) {
    loop_.accounts.charge(session.tenant(), {}, cost_on_loop(filter));
    TenantStats& stats = loop_.stats.of(session.tenant());
    ++stats.subscriptions;
    if (shared) ++stats.shared;
  } else {
    loop_.stats.refused(EventKind::out_of_tenant_resource, session.tenant(),
                        Connection::of(session), "subscriptions");
  }
  return taken;
}

void TenantLimits::give_back_subscription(const Session& session, std::string_view filter) {
  const bool shared = topic::is_shared(filter);
  loop_.accounts.charge(session.tenant(), cost_on_loop(filter), {});
  TenantStats& stats = loop_.stats.of(session.tenant());
  --stats.subscriptions;
  if (shared) --stats.shared;
  if (Connection::of(session).identity()->is_own()) return;
  loop_.node.usage.give_back(session.tenant(), shared ? TenantKey::total_shared_subscriptions
                                                      : TenantKey::total_transient_subscriptions);
}

RefusalRef TenantLimits::spend_rates(const mqtt::PublicationView& publication) {
  const std::size_t bytes = publication.topic.size() + publication.payload.size();
  const auto spend = [this, &publication](TenantKey rate, std::uint64_t amount) {
    return loop_.node.usage.spend(publication.tenant, rate, amount, loop_.now_ms)
               ? nullptr
               : refusal_by(rate, publication.tenant);
  };
  RefusalRef over = spend(TenantKey::total_inbound_bytes_per_second, bytes);
  if (over || !publication.info.retain) return over;
  over = spend(TenantKey::total_retained_messages_per_seconds, 1);
  return over ? over : spend(TenantKey::total_retained_bytes_per_second, bytes);
}

dispatch::FanOut TenantLimits::fan_out_of(std::string_view tenant) const {
  const auto found = fan_out_.find(key(tenant));
  return found == fan_out_.end() ? dispatch::FanOut{} : found->second;
}

/// True if the tenant's fan-out rate allows delivery to this many transient receivers. Otherwise
/// they miss the publication, and the drop is counted.
bool TenantLimits::may_hand_out(const mqtt::PublicationView& publication, std::size_t receivers) {
  const std::size_t bytes = publication.topic.size() + publication.payload.size();
  if (loop_.node.usage.spend(publication.tenant,
                             TenantKey::total_transient_fan_out_bytes_per_seconds,
                             receivers * bytes, loop_.now_ms)) {
    return true;
  }
  loop_.drop(mqtt::Drop::fan_out, publication, "fan-out",
             "the tenant's fan-out limit per second is reached", receivers);
  return false;
}

void TenantLimits::left_out(std::string_view tenant, std::size_t groups) {
  loop_.stats.of(tenant).traffic.dropped[mqtt::Drop::fan_out] += groups;
  loop_.workspace.symptoms.add(
      problem::Kind::messages_dropped, tenant, "fan-out",
      "a message has more receivers than the tenant's limits of fan-out allow");
}

}  // namespace skald::broker
