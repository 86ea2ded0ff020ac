// Advises --until-end after a --keep-old for a user that several clients share. Otherwise the first
// client with the new secret would lock out the others.
#pragma once

#include "mqtt/operations/admin/context.h"

namespace skald::admin {

/// Adds the advice to the answer of the command with these changes, or to its plan. It sees only
/// connected clients, and only on the nodes that answer.
Async<> advise_on_shared_users(const records::Changes& changes, Answer& answer,
                               const Context& context);

}  // namespace skald::admin
