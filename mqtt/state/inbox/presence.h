// The presence events of an inbox range (types.h), and a connection's request for them.
#pragma once

#include <cstdint>
#include <string>

#include "mqtt/state/inbox/end_reason.h"
#include "mqtt/state/inbox/name.h"

namespace skald::inbox {

/// Requests presence events for a connection. The strings are opaque to the state machine; see
/// mqtt/broker/sessions/presence_messages.h.
struct Presence {
  std::string origin;   // included in both "connected" and "disconnected"
  std::string details;  // included only in the "connected" event
  bool keeps_state = false;

  void fields(auto& f) { f(origin, details, keeps_state); }
};

/// A client's connect or disconnect event, stored until it is published. Events are numbered and
/// limited separately from other outbox entries, so no CONNACK or will waits for them.
struct PresenceEvent {
  enum class Kind : std::uint8_t { none, connected, disconnected };
  friend constexpr Kind highest(Kind) { return Kind::disconnected; }
  /// The change of the client's retained state.
  enum class State : std::uint8_t { none, set, clear };
  friend constexpr State highest(State) { return State::clear; }

  std::uint64_t number = 0;  // same format as an Incarnation
  Name name{};
  Kind kind = Kind::none;
  State state = State::none;
  EndReason reason = EndReason::unknown;
  std::uint64_t connected_us = 0;  // time stamp of the command that attached the connection
  std::string user{};
  std::string origin{};
  std::string details{};

  void fields(auto& f) { f(kind, state, reason, connected_us, user, origin, details); }
};

}  // namespace skald::inbox
