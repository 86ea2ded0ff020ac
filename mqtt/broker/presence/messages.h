// The topics and the JSON of presence (docs/presence.md). Pure functions.
//
// The loop of a connection describes it to its inbox. A loop of the range's leader makes the
// messages from that.
#pragma once

#include <string>
#include <string_view>

#include "mqtt/inbox/types.h"
#include "mqtt/session/session.h"

namespace skald::broker {

class Connection;

/// Requires: the client is connecting. `node`: its name.
inbox::Presence presence_of(const Connection& client, std::string_view node);
/// For inbox::Detach.
std::string details_of(const codec::Disconnect& packet);
inbox::EndReason reason_of(session::End end);

struct PresenceMessages {
  mqtt::PublicationRef event;  ///< null: only the state changes
  mqtt::PublicationRef state;  ///< null: none is kept
};
PresenceMessages messages_of(const inbox::PresenceEvent& event);

}  // namespace skald::broker
