// The packets with which a bridge introduces itself to its two brokers.
//
// Pure.
#pragma once

#include <string>

#include "mqtt/connectors/bridge/dialects.h"
#include "mqtt/connectors/bridge/settings.h"
#include "mqtt/connectors/bridge/side.h"
#include "mqtt/protocol/codec/packets.h"

namespace skald::bridge {

/// Builds the CONNECT for the other broker. Unless `clean_start` is configured, it asks for a
/// persistent session, so that the broker queues messages while the link is down.
codec::Connect hello_to_remote(const Settings& settings, const Dialect& dialect);
/// The most messages in flight to the other broker.
std::uint16_t window_of(const Settings& settings, const client::Link& remote);
/// The CONNECT for the local node. `receive_maximum` must be window_of() the other broker, because
/// every message in flight from the node is also in flight to that broker.
codec::Connect hello_to_node(const Settings& settings, std::uint16_t receive_maximum);

/// Sends a message with the state of the bridge, retained if the broker allows that.
void tell_state(const std::string& topic, bool up, codec::QoS qos, client::Client& client);

}  // namespace skald::bridge
