// The effects of a step or command on the two sessions of a bridge.
#pragma once

#include "mqtt/operations/admin/context.h"
#include "mqtt/operations/admin/operations/clients.h"
#include "mqtt/setup/plan.h"

namespace skald::admin {

/// True if `end` only empties this session, because the definition of a bridge owns it.
bool is_only_emptied(const ClientName& name, const Node& node);
/// The session that ends because its bridge is removed, or moves to another tenant.
std::optional<ClientName> session_ended_by(const setup::Step& step);

/// Says which messages the step would lose or leave behind; empty if none. Requires: the step
/// changes or removes a bridge.
Async<std::string> loss_in_bridge(const setup::Step& step, const Context& context);

/// True if this node's routes lead to the bridge's session exactly as the step wants. Requires: the
/// step adds or changes a bridge.
bool is_collecting(const setup::Step& step, const Node& node);

}  // namespace skald::admin
