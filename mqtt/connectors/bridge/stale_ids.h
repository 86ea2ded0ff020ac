// Releases the QoS 2 packet ids that a lost session has left at the opposite broker.
//
// Does no I/O. A sender that has lost its session numbers its messages from the start again. The
// receiver may still hold ids of unfinished messages, and would discard new ones as duplicates
// [MQTT-4.3.3-10]. So the bridge sends a PUBREL for each such id before it forwards or subscribes.
//
// Session Present = 0 is not enough to detect this: that CONNACK may be lost, or the process may
// die after it. So the evidence is in the sessions:
// * The local session shows by itself that it is new (local_session.h).
// * The other broker repeats the PUBLISH or PUBREL of each id that the local node holds
//   [MQTT-4.4.0-1]. If it only answers pings, its session is new, because a new session has no
//   subscriptions until the ids are released.
//
// Messages that arrive during a release get no ack. The bridge reconnects, and they come again.
#pragma once

#include <cstdint>
#include <optional>

#include "mqtt/connectors/bridge/local_session.h"
#include "mqtt/connectors/bridge/relay.h"
#include "mqtt/connectors/bridge/side.h"

namespace skald::bridge {

class StaleIds {
 public:
  /// The other broker is pinged once a second. After this many answers and no other packet, we
  /// conclude that it will send none.
  static constexpr unsigned kSilentPongs = 10;
  /// The release at the other broker is given up after this many connections without a PUBCOMP.
  /// RabbitMQ closes the connection at any PUBREL.
  static constexpr unsigned kTries = 3;

  /// The step that the Bridge takes after begin() or take().
  enum class Next : std::uint8_t {
    wait,
    forward,    ///< no id is stale; a packet that was passed to take() is still to be handled
    lost,       ///< the other broker has turned out to have a new session; wait
    reconnect,  ///< the ids are released
  };

  /// `relay` must outlive this object.
  explicit StaleIds(Relay& relay) : relay_(relay) {}

  /// Call this when both brokers have accepted the bridge's CONNECT.
  Next begin(const LocalSession& session);
  /// The side whose packets take() needs. Do not read from the opposite one.
  Side awaited() const { return awaited_; }
  Next take(const client::Event& event);
  void tick(std::uint64_t now_ms);

 private:
  enum class Step : std::uint8_t { listening, releasing, removing_note };

  void release(Side side);
  Next released();

  Relay& relay_;
  Step step_ = Step::listening;
  Side awaited_ = Side::remote;
  bool has_note_ = false;
  unsigned tries_ = 0;
  unsigned pongs_ = 0;  // since the last other packet
  bool awaits_pong_ = false;
  std::optional<std::uint64_t> pinged_ms_;
};

}  // namespace skald::bridge
