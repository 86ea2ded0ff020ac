#include "mqtt/operations/admin/plans/plans.h"

namespace skald::admin {

/// A command without an overload of plan() does not compile.
Plan make_plan(const Context& context) {
  std::optional<Plan> running;
  with_operation(context.command, [&]<class Q>(const Q& one) {
    if constexpr (planned_by<Q>() == PlannedBy::planning) running.emplace(plan(one, context));
  });
  return std::move(*running);
}

}  // namespace skald::admin
