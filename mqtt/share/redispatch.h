// Decides what happens to a shared group's message when its member cannot finish it: MQTT 5.0
// section 4.8.2.
//
// The publisher's node keeps the message until the member's client has acknowledged it. If the
// member reports a problem instead, this table decides who gets the message.
#pragma once

#include <cstdint>

#include "mqtt/codec/types.h"

namespace skald::share {

/// The progress of the delivery to the member's client.
enum class Stage : std::uint8_t {
  unsent,    // in a queue, or on its way to the member's node
  sent,      // PUBLISH written to the socket, not acknowledged
  received,  // QoS 2: PUBREC has come, PUBCOMP has not
};

enum class Setback : std::uint8_t {
  disconnected,   // the connection broke, the session lives on
  session_ended,  // also: the member's node has died with a transient session
  unsubscribed,   // the client has left the group
  overflow,       // the member's queue is full
  rejected,       // PUBACK or PUBREC with a reason of 0x80 or more
};

enum class Fate : std::uint8_t {
  redispatch,  // another member gets it
  keep,        // it stays with this member, which will finish it
  discard,     // nobody gets it
};

/// A message that has moved this often is discarded and counted, by the dispatch core. Otherwise a
/// group whose members all fail would pass it around for ever.
inline constexpr std::uint32_t kMaxRedispatches = 16;

/// `qos` is that of the delivery: the lower of the message's and the subscription's [MQTT-4.8.2-3].
constexpr Fate fate_of(codec::QoS qos, Stage stage, Setback setback) {
  if (setback == Setback::rejected) return Fate::discard;  // [MQTT-4.8.2-6]
  if (stage == Stage::unsent) return Fate::redispatch;
  if (qos == codec::QoS::at_most_once) return Fate::discard;  // sent once, as promised
  if (setback != Setback::session_ended) return Fate::keep;   // [MQTT-4.8.2-4], [MQTT-3.10.4-3]
  // QoS 1: another member may get it again. QoS 2: it belongs to the client that has left.
  return qos == codec::QoS::at_least_once ? Fate::redispatch : Fate::discard;  // [MQTT-4.8.2-5]
}

}  // namespace skald::share
