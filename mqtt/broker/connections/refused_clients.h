// Reports the connections that end before their clients are let in, or for a packet.
#pragma once

#include <string>

#include "mqtt/broker/loop/loop_state.h"

namespace skald::broker {

class Connection;

/// The tenant of a refused client. If its login has failed, the tenant is derived from its user
/// name. Requires: Session::refused() is not null.
std::string tenant_of_refused(const Connection& client, const auth::Directory& users);
/// The same, but empty unless that tenant exists, because a stranger can name any tenant.
std::string known_tenant_of_refused(const Connection& client, const LoopState& loop);

/// Counts the end of such a connection as a symptom, unless it was a probe or has just left.
void note_refusal(const Connection& client, LoopState& loop);
/// The same for a client that was let in. Only ends that no sound client meets count.
void note_end(const Connection& client, LoopState& loop);

}  // namespace skald::broker
