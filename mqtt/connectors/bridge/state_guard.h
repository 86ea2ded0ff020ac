// Decides which client may publish below $SYS/broker/connection/, where bridges tell their state.
//
// Pure. The state topic of one of this node's bridges is reserved for that bridge. A bridge of
// another broker looks like any other client; MQTT 5 does not even mark it. So a network client may
// publish only the state topic for its own client id, and only if its rights allow that.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "config/options.h"
#include "mqtt/access/auth/identity.h"
#include "mqtt/protocol/topic/topic.h"

namespace skald::bridge {

class StateGuard {
 public:
  /// Sets the bridges whose state topics are reserved. Call it at startup and after a reload.
  void set(const std::vector<config::BridgeOptions>& bridges);

  /// True if the topic is outside $SYS/broker/connection/, so that this check does not apply.
  static bool ignores(std::string_view topic) { return !topic.starts_with(topic::kBridgeStates); }
  bool allows(const auth::Identity& client, std::string_view client_id,
              std::string_view topic) const;

 private:
  struct Owned {
    std::string tenant;
    std::string topic;
    std::string client_id;
  };

  std::vector<Owned> owned_;
};

}  // namespace skald::bridge
