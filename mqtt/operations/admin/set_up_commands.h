// Carries out the operations of Handler::set_up: it turns each into steps (steps.h).
#pragma once

#include "mqtt/operations/admin/context.h"

namespace skald::admin {

/// A node runs one command and one question about the whole set-up at a time. An edit of a queue or
/// stream does not wait for those, because tenants ask for it.
Async<Answer> run_set_up(Context& context);

/// Fails if the command would change a queue or stream that a file or `apply` has defined. Those
/// belong to the operator, so a tenant's token may not.
Status check_is_tenants_own(const Question& command, const Node& node);

}  // namespace skald::admin
