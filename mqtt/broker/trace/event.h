// Defines a trace event. It reports a packet, or something that the broker did with a message or
// connection.
//
// Events are created only while a trace is active. An event's string views are valid only during
// the call that it is passed to.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "mqtt/protocol/codec/packets.h"
#include "mqtt/protocol/codec/types.h"
#include "mqtt/protocol/publication.h"

namespace skald::trace {

enum class What : std::uint8_t {
  received,  // a packet from the client
  sent,      // a packet to the client
  held,      // the node has stopped reading from the client
  refused,   // the broker refused a CONNECT, publish or subscription
  // The message was forwarded to another node, returned to its shared group, or sent to a
  // persistent session at QoS 0 without being queued.
  passed_on,
  queued,   // the message waits for the client
  dropped,  // the message was dropped for the named client, or for all if none is named
  closed,   // the client's connection was closed
};

/// The name for display, such as "passed on".
const char* name(What what);

/// The part of a publication that a trace shows. It omits the payload, which operators need not
/// read.
struct Message {
  std::string_view topic;
  codec::QoS qos = codec::QoS::at_most_once;
  std::size_t bytes = 0;  // payload size

  Message() = default;
  Message(std::string_view filter, codec::QoS granted) : topic(filter), qos(granted) {}
  Message(const codec::PublishView& of) : topic(of.topic), qos(of.qos), bytes(of.payload.size()) {}
  Message(const mqtt::PublicationView& of)
      : topic(of.topic), qos(of.info.qos), bytes(of.payload.size()) {}
  Message(const mqtt::Publication& of)
      : topic(of.topic()), qos(of.info().qos), bytes(of.payload().size()) {}
};

struct Event {
  What what = What::received;
  codec::PacketType packet = codec::PacketType::reserved;  // `reserved` if no packet is involved
  std::uint16_t packet_id = 0;
  Message message{};               // for a subscription, this holds the filter
  bool is_filter = false;          // `message.topic` is a filter
  bool any_topic = false;          // the topic is unknown, so every traced filter matches
  std::string_view reason{};       // human-readable
  std::string_view remote_text{};  // a client's Reason String, which may quote a payload
  std::string_view tenant{};
  // The client id. Empty if the event concerns no client, or if this loop does not know the id.
  std::string_view client{};
};

}  // namespace skald::trace
