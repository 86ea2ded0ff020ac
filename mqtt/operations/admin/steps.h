// Plans and takes the steps (mqtt/setup/plan.h) that change definitions, whichever file or command
// they come from.
#pragma once

#include <vector>

#include "mqtt/operations/admin/declared_lists.h"

namespace skald::admin {

/// Without its loss.
Difference effect_of(const setup::Step& step);
/// For the lines of config::own_changes().
Difference effect_of(std::vector<std::string> own, const Node& node);

/// Gives an effect for each step that changes something, with its loss and the findings of the
/// trial. It looks up the content of a queue or stream unless `known` has it.
Async<Differences> plan_steps(const std::vector<setup::Step>& steps, const Context& context,
                              const Declared& known = {});
/// Adds the findings to the plan, unless there is nothing to try.
Async<> try_on_traffic(const struct TryOnTraffic& tried, Differences& plan, const Context& context);

/// Takes steps for some seconds, and then sets `more`. `plan` keeps the effects of those that are
/// taken, and gets notes. `is_whole`: see setup::Origin::is_applied.
Async<> take_steps(const std::vector<setup::Step>& steps, bool is_whole,
                   const setup::Present& present, Differences& plan, Context& context);

}  // namespace skald::admin
