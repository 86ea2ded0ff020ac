// The broker's own topics on one loop: the newest values, and the connections that get them.
//
// A part of the loop's broker. Values of $SYS come from the monitor and go to the subscribers of
// this loop at QoS 0: no route leads to them, no other loop, no inbox and no log hears of them. A
// persistent session's subscription is kept in its inbox like any other; its connection gets the
// values.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "mqtt/broker/loop_state.h"
#include "mqtt/broker/messages.h"
#include "mqtt/inbox/types.h"
#include "mqtt/publication.h"

namespace skald::broker {

class Connection;

class SysFeed {
 public:
  explicit SysFeed(LoopState& loop) : loop_(loop) {}

  /// A subscription of a persistent session has a connection here, by the loop's own table.
  void join(session::Session& session, std::string_view filter,
            const inbox::Subscription& subscription, bool replace);
  /// All of one that comes back, and of one that goes.
  void resume(Connection& connection);
  void leave(Connection& connection);
  void update(const SysUpdate& update);
  /// The current values that a new subscription gets.
  std::vector<mqtt::PublicationRef> matching(std::string_view tenant,
                                             std::string_view filter) const;
  std::size_t size() const;

 private:
  using Values = std::map<std::string, mqtt::PublicationRef>;  // by topic

  LoopState& loop_;
  std::map<std::string, Values, std::less<>> values_;  // by tenant
};

}  // namespace skald::broker
