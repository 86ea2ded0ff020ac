// Decides what a connection waits for between its CONNECT and its CONNACK (design.md section 5,
// CONNECT).
//
// All work of the session's earlier connections must finish first. Otherwise a device that
// reconnects within a millisecond and retains "online" would have that overwritten by its old
// will's "offline". There are two steps:
//   1. The connection that has the session is told to close. Once the inbox knows how it ended, the
//      new connection repeats its Attach.
//   2. Pending wills and route changes of earlier connections are carried out.
//
// An accepted connection gets its CONNACK even if a newer connection is already taking the session
// from it. Otherwise devices that share a client id could keep displacing each other, and none
// would ever get an answer.
//
// After kTimeoutMs the session is taken by force, and wills are no longer waited for. If the node
// of the earlier connection has no serve lease, the session is taken by force at once.
//
// The loop owns one Arrival for each connection between CONNECT and CONNACK. This class does no
// I/O.
#pragma once

#include <cstdint>

#include "mqtt/state/inbox/types.h"

namespace skald::inbox {

class Arrival {
 public:
  static constexpr mqtt::TimeMs kTimeoutMs = 2000;
  enum class Next : std::uint8_t {
    wait,
    attach,  // submit an Attach, with Attach::yields = yields()
    enter,   // the connection owns the session: send CONNACK
  };

  explicit Arrival(mqtt::TimeMs now_ms) : deadline_ms_(now_ms + kTimeoutMs) {}

  bool yields() const { return !late_ && !lapsed_; }
  /// True if this connection has displaced another, and so may take its slot in the tenant's quota.
  bool displaces() const { return displaces_; }

  /// Call with the result of an Attach, which must be `done` or `occupied`.
  Next attached(const OperationResult& result);
  /// Call when the session's previous connection has closed and the inbox has recorded that.
  Next previous_gone();
  /// Call this when the previous connection's node has lost its serve lease. That connection can
  /// then have no further effect.
  Next previous_lapsed();
  /// Call when inbox::Settled arrives.
  Next settled();
  Next tick(mqtt::TimeMs now_ms);

 private:
  enum class Stage : std::uint8_t {
    asking,     // an Attach is in flight
    occupied,   // another connection has the session
    unsettled,  // attached; waits for the wills and routes of earlier connections
    entered,
  };

  Next ask();
  Next enter();
  Next wait_in(Stage stage);

  mqtt::TimeMs deadline_ms_;
  Stage stage_ = Stage::asking;
  bool late_ = false;
  bool lapsed_ = false;
  bool displaces_ = false;
  // True once previous_gone() or settled(), respectively, has been called. These calls may come
  // before the Attach result that tells us to wait for them.
  bool is_gone_ = false;
  bool is_settled_ = false;
};

}  // namespace skald::inbox
