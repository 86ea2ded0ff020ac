// Decides when a closed connection is reported to its inbox, and which waiting connections are then
// notified.
//
// Owned by the loop's broker::Departures; a pure core. A Detach is sent only after all publishes
// and subscriptions of the session; otherwise its next connection would resume from incomplete
// state [MQTT-4.3.3-10]. The will, and connections that want the session, wait for the Detach.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <optional>
#include <vector>

#include "mqtt/state/inbox/types.h"

namespace skald::inbox {

class DetachSequencer {
 public:
  /// The steps to take at once.
  struct Next {
    std::optional<Detach> detach{};  // submit it, and call detached() on the answer
    std::vector<Owner> gone_for{};   // new connections to notify that the old one has closed
  };

  /// hold() delays the session's Detach while an operation is in flight; release() ends that delay.
  void hold(std::uint64_t session) { ++held_[session]; }
  Next release(std::uint64_t session);

  /// Call when the connection has closed. `detach` is absent if the inbox does not know the
  /// connection.
  Next leave(std::uint64_t session, std::optional<Detach> detach);
  Next detached(std::uint64_t session);
  /// Cancels the will of a closed connection whose Detach is still held back.
  void drop_will(std::uint64_t session) {
    const auto found = leaving_.find(session);
    if (found != leaving_.end()) found->second.detach.why = Detach::Why::clean;
  }

  /// Replaces the Why::drain of a Detach that is still held back. False if none is.
  bool amend(std::uint64_t session, Detach::Why why) {
    if (waiting(session) == nullptr) return false;
    Detach::Why& held = leaving_.at(session).detach.why;
    if (held == Detach::Why::drain) held = why;
    return true;
  }

  /// Call when the new connection `owner` wants the session, or has taken it. Set `connected` if
  /// the old connection is still open, so that leave() is yet to be called.
  Next evict(std::uint64_t session, const Owner& owner, bool connected);

  /// The held-back Detach of a closed connection; null if there is none.
  const Detach* waiting(std::uint64_t session) const;
  /// True if no session is between leave() and detached().
  bool empty() const { return leaving_.empty(); }

 private:
  struct Leaving {
    Detach detach;
    bool sent = false;
  };

  static Next go(Leaving& leaving);
  std::vector<Owner> take_successors(std::uint64_t session);

  // These maps are keyed by session number.
  absl::flat_hash_map<std::uint64_t, std::uint32_t> held_;  // number of holds
  absl::flat_hash_map<std::uint64_t, Leaving> leaving_;  // sessions between leave() and detached()
  absl::flat_hash_map<std::uint64_t, std::vector<Owner>> successors_;
};

}  // namespace skald::inbox
