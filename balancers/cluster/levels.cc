#include "balancers/cluster/levels.h"

#include <algorithm>

#include "balancers/guards.h"

namespace skald::cluster {
namespace {

/// Describes the nodes that prevent raising the cluster to `level`. Empty if every node supports
/// it.
std::string obstacles_to(std::uint64_t level, const std::vector<NodeLevel>& nodes) {
  std::string all;
  const auto add = [&all](const std::string& one) { all += (all.empty() ? "" : "; ") + one; };
  for (const NodeLevel& node : nodes) {
    if (node.supported == 0) {
      if (!SKALD_GUARD(balancers::Guard::kSilentMayBeOlder)) continue;
      add(node.name + " does not answer and may have an older release (start it, or `remove` it)");
    } else if (node.supported < level && SKALD_GUARD(balancers::Guard::kAllSupportLevel)) {
      add("the release of " + node.name + " supports only level " + std::to_string(node.supported));
    }
  }
  return all;
}

}  // namespace

Result<LevelVerdict> judge_level(std::uint64_t wanted, std::uint32_t present,
                                 const std::vector<NodeLevel>& nodes) {
  const std::string state = "the level is " + std::to_string(present);
  if (wanted == present) return LevelVerdict{false, state + " already"};
  if (wanted != 0 && wanted < present) return Error{state + ", and it cannot be lowered"};
  std::uint32_t highest = present;
  for (const NodeLevel& node : nodes) highest = std::max(highest, node.supported);
  const std::uint64_t target = wanted == 0 ? highest : wanted;
  if (target == present) return LevelVerdict{false, state + ", the highest of this release"};
  const std::string number = std::to_string(target);
  if (const std::string obstacles = obstacles_to(target, nodes); !obstacles.empty()) {
    const std::string text = state + ", and it cannot be raised to " + number + ": " + obstacles;
    if (wanted != 0) return Error{text};
    return LevelVerdict{false, text};
  }
  if (wanted == 0) return LevelVerdict{false, state + "; all nodes support level " + number};
  return LevelVerdict{true, {}};
}

}  // namespace skald::cluster
