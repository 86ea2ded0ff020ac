// Enforces the limits of tenants on this loop: session limits, numbers of connections and
// subscriptions, rates, and the fan-out of one message.
//
// A part of the loop's broker. Totals are counted for the whole node, in TenantUsage. Limits on
// stored data are in StoredLimits. The node's internal clients, such as bridges and operator
// commands, do not count against a tenant's totals, and are never refused because of them.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <deque>
#include <string>
#include <string_view>
#include <utility>

#include "config/options.h"
#include "mqtt/broker/dispatch/fan_out.h"
#include "mqtt/broker/loop/loop_state.h"
#include "mqtt/broker/session/limits.h"

namespace skald::broker {

class Connection;

class TenantLimits final : private dispatch::FanOutLimits {
 public:
  explicit TenantLimits(LoopState& loop) : loop_(loop) {}

  /// Reads the tenants' limits from the options. Call it at startup and after a reload.
  void set(const config::Options& options);
  const session::Limits& of(std::string_view tenant) const;

  /// After a login, applies the tenant's limits to the client, and counts it among the tenant's
  /// connections.
  codec::ReasonCode enter(Connection& connection);
  void leave(Connection& connection);
  /// True if the client holds a slot in its tenant's connection limit, or needs none.
  static bool has_place(const Connection& connection);
  /// Call when the users have changed.
  void count_tenants();
  /// False while the node knows of only one tenant, which may then use all connections.
  bool shares_connections() const { return has_several_ || has_vouched_; }
  /// Updates the limits of a connected session after a reload.
  void renew(session::Session& session);
  /// Counts a new subscription against the tenant's limit and its share of memory. Returns false if
  /// there is no room.
  bool take_subscription(const session::Session& session, std::string_view filter);
  void give_back_subscription(const session::Session& session, std::string_view filter);
  /// Counts a publish towards its tenant's rates. Returns the refusal by one of them, or null.
  RefusalRef spend_rates(const mqtt::PublicationView& publication);

 private:
  dispatch::FanOut fan_out_of(std::string_view tenant) const override;
  bool may_hand_out(const mqtt::PublicationView& publication, std::size_t receivers) override;
  void left_out(std::string_view tenant, std::size_t groups) override;
  const session::Limits& of(const Connection& connection, std::string_view tenant);
  const session::Limits* keep(const session::Limits& limits);

  LoopState& loop_;
  std::string a_configured_;  // one of the names in tenants_; empty if there is none
  bool has_several_ = false;  // the users and the configuration name more than one tenant
  // True once a token or a login service may have named a tenant. More can then come at any time.
  bool has_vouched_ = false;
  // The interned session limits. Sessions point to them, so they are never freed. Grows by at most
  // two entries per tenant and reload.
  std::deque<session::Limits> kept_;
  const session::Limits* node_limits_ = nullptr;
  absl::flat_hash_map<std::string, const session::Limits*> tenants_;
  // The fan-out limits of each tenant that has any.
  absl::flat_hash_map<std::string, dispatch::FanOut> fan_out_;
  /// Caches the limits that a connected session gets after a reload. The key is (the session's old
  /// limits, its tenant's new limits).
  absl::flat_hash_map<std::pair<const session::Limits*, const session::Limits*>,
                      const session::Limits*>
      renewed_;
};

}  // namespace skald::broker
