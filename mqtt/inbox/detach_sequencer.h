// Decides when the inbox may be told of a connection's end, and which connections hear that it is
// gone.
//
// Owned by a loop actor; a pure core. The Detach of a session follows all that it has
// published and subscribed, or its next connection would go on from less [MQTT-4.3.3-10]; its will
// follows the Detach. Connections that want the session wait for that too.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <optional>
#include <vector>

#include "mqtt/inbox/types.h"

namespace skald::inbox {

class DetachSequencer {
 public:
  /// The steps to take at once.
  struct Next {
    std::optional<Detach> detach{};  // to be submitted; detached() when that is answered
    std::vector<Owner> gone_for{};   // to be told that this connection has gone
  };

  /// Something of the session is on its way, which keeps it from leaving; or no longer.
  void hold(std::uint64_t session) { ++held_[session]; }
  Next release(std::uint64_t session);

  /// The connection is over. No Detach: its inbox does not know it.
  Next leave(std::uint64_t session, std::optional<Detach> detach);
  Next detached(std::uint64_t session);
  /// The will of a connection that is over and held is not to be published.
  void drop_will(std::uint64_t session) {
    const auto found = leaving_.find(session);
    if (found != leaving_.end()) found->second.detach.why = Detach::Why::clean;
  }

  /// `owner` wants the session, or has taken it. `connected`: leave() is still to come.
  Next evict(std::uint64_t session, const Owner& owner, bool connected);

  /// Of a connection that is over and held; otherwise null.
  const Detach* waiting(std::uint64_t session) const;
  /// Nobody is on the way out.
  bool empty() const { return leaving_.empty(); }

 private:
  struct Leaving {
    Detach detach;
    bool sent = false;
  };

  static Next go(Leaving& leaving);
  std::vector<Owner> take_successors(std::uint64_t session);

  // By session:
  absl::flat_hash_map<std::uint64_t, std::uint32_t> held_;  // how often
  absl::flat_hash_map<std::uint64_t, Leaving> leaving_;     // from leave() to detached()
  absl::flat_hash_map<std::uint64_t, std::vector<Owner>> successors_;
};

}  // namespace skald::inbox
