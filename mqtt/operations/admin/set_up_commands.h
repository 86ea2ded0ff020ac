// Carries out the operations of Handler::set_up. mqtt/setup/plan.h decides; this asks for what that
// needs, and takes its steps.
#pragma once

#include "mqtt/operations/admin/blocking_calls.h"
#include "mqtt/operations/admin/node.h"
#include "mqtt/operations/admin/operations/plan.h"
#include "mqtt/setup/plan.h"

namespace skald::admin {

/// Without its loss.
Difference effect_of(const setup::Step& step);

/// Blocks for some seconds at most. Run only one command at a time on a node; a question may run
/// beside it. It also answers TryStep.
Answer run_set_up(const Question& command, const Node& node, BlockingCalls& calls);

/// Fails if the command would change a queue or stream that a file or `apply` has defined. Those
/// belong to the operator, so a tenant's token may not.
Status check_is_tenants_own(const Question& command, const Node& node);

}  // namespace skald::admin
