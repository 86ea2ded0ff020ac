// Pure functions that build the topics and JSON payloads of presence messages
// (docs/guides/presence.md).
//
// A connection's loop sends a description of the connection to its inbox. A loop on the node that
// leads the inbox range builds the messages from that description.
#pragma once

#include <string>
#include <string_view>

#include "config/base/wall_time.h"
#include "mqtt/broker/session/session.h"
#include "mqtt/state/inbox/types.h"

namespace skald::broker {

class Connection;

/// Describes a connection for its presence events. `node` is this node's name.
/// Requires: the client is connecting.
inbox::Presence presence_of(const Connection& client, std::string_view node);
/// The details of a DISCONNECT, for inbox::Detach.
std::string details_of(const codec::Disconnect& packet);

struct PresenceMessages {
  mqtt::PublicationRef event;  ///< null: only the state changes
  mqtt::PublicationRef state;  ///< null if no state is retained
};
PresenceMessages messages_of(const inbox::PresenceEvent& event, WallTime wall);

}  // namespace skald::broker
