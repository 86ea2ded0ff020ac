// Advises --until-end after a --keep-old for a user that several clients share. Otherwise the first
// client with the new secret would lock out the others.
#pragma once

#include "mqtt/operations/admin/calls.h"

namespace skald::admin {

/// Returns a reply that adds the advice to the answer of the command with these changes, or to its
/// plan. It sees only connected clients, and only on the nodes that answer.
Reply advising_on_shared_users(Calls& calls, const Question& command,
                               const records::Changes& changes, Reply reply);

}  // namespace skald::admin
