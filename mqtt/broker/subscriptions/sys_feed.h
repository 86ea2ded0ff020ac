// Keeps the newest values of the $SYS topics, and delivers them to the subscribers on one loop.
//
// A part of the loop's broker. Values of $SYS come from the monitor and go to the subscribers of
// this loop at QoS 0. They have no routes, and never reach another loop, an inbox or a Raft log. A
// persistent session's subscription is kept in its inbox like any other, but the values go straight
// to its connection.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "mqtt/broker/interface/messages.h"
#include "mqtt/broker/loop/loop_state.h"
#include "mqtt/protocol/publication.h"
#include "mqtt/state/inbox/types.h"

namespace skald::broker {

class Connection;

class SysFeed {
 public:
  explicit SysFeed(LoopState& loop) : loop_(loop) {}

  /// Adds a $SYS subscription of a connected persistent session to the loop's own table.
  void join(session::Session& session, std::string_view filter,
            const inbox::Subscription& subscription, bool replace);
  /// Call these when a persistent session reconnects or disconnects, to add or remove its $SYS
  /// subscriptions.
  void resume(Connection& connection);
  void leave(Connection& connection);
  /// Keeps the values of this tenant from now on. Call it for each subscription to them.
  void follow(std::string_view tenant);
  std::vector<std::string> take_new_tenants() { return std::exchange(new_tenants_, {}); }
  void forget(const std::string& tenant) { values_.erase(tenant); }
  void update(const SysUpdate& update);
  /// The current values that a new subscription gets.
  std::vector<mqtt::PublicationRef> matching(std::string_view tenant,
                                             std::string_view filter) const;
  std::size_t size() const;

 private:
  using Values = std::map<std::string, mqtt::PublicationRef>;  // by topic

  LoopState& loop_;
  std::map<std::string, Values, std::less<>> values_;  // by tenant
  std::vector<std::string> new_tenants_;
  decltype(SysUpdate::values_of) values_of_;
};

}  // namespace skald::broker
