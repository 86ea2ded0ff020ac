// Limits for the clients of a tenant on this loop: limits of their sessions, places among the
// tenant's connections and subscriptions, rates, and how far one message goes.
//
// A part of the loop's broker. Totals are counted for the whole node (TenantUsage); StoredLimits
// limits the stored data of a tenant. The node's own clients (bridges, commands and streams of
// operators) take no places, so they neither keep the tenant's clients out nor are kept out.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <deque>
#include <string>
#include <string_view>
#include <utility>

#include "config/options.h"
#include "mqtt/broker/loop_state.h"
#include "mqtt/dispatch/fan_out.h"
#include "mqtt/session/limits.h"

namespace skald::broker {

class Connection;

class TenantLimits final : private dispatch::FanOutLimits {
 public:
  explicit TenantLimits(LoopState& loop) : loop_(loop) {}

  /// At the start and after a reload.
  void set(const config::Options& options);
  const session::Limits& of(std::string_view tenant) const;

  /// A client is known now: the limits of its tenant, and a place among its connections.
  codec::ReasonCode enter(Connection& connection);
  void leave(Connection& connection);
  /// Whether the client has a place among the connections of its tenant, or needs none.
  static bool has_place(const Connection& connection);
  /// After a reload, for a session that is connected.
  void renew(session::Session& session);
  /// True when the tenant has room for one more subscription.
  bool take_subscription(const session::Session& session, bool shared);
  void give_back_subscription(const session::Session& session, bool shared);
  /// True when the publication fits into the tenant's rate of this second.
  bool within_rates(const mqtt::PublicationView& publication);

 private:
  dispatch::FanOut fan_out_of(std::string_view tenant) const override;
  bool may_hand_out(const mqtt::PublicationView& publication, std::size_t receivers) override;
  void left_out(std::string_view tenant, std::size_t groups) override;
  const session::Limits* keep(const session::Limits& limits);

  LoopState& loop_;
  std::deque<session::Limits> kept_;  // each kind once, for good: one a tenant and reload at most
  const session::Limits* node_limits_ = nullptr;
  absl::flat_hash_map<std::string, const session::Limits*> tenants_;
  absl::flat_hash_map<std::string, dispatch::FanOut> fan_out_;  // of tenants that limit it
  /// The limits of connected sessions after a reload, by their limits before and the tenant's
  /// limits now.
  absl::flat_hash_map<std::pair<const session::Limits*, const session::Limits*>,
                      const session::Limits*>
      renewed_;
};

}  // namespace skald::broker
