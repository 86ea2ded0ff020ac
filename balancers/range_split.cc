#include "balancers/range_split.h"

#include "config/base/random.h"

namespace skald::balancers {

RangeId child_of(RangeId range, std::uint64_t boundary_ver) {
  return RangeId{Random(Random(range.value).next() ^ boundary_ver).next()};
}

std::vector<Command> range_split(const View& view, const SplitLimits& limits) {
  std::vector<Command> commands;
  for (const auto& [id, load] : view.loads) {
    if (view.ranges().size() + commands.size() >= limits.ranges_max) break;
    const auto range = view.ranges().find(id);
    if (range == view.ranges().end() || membership_of(range->second).is_changing) continue;
    const std::optional<std::string> hint = range::split_hint(load, limits.load);
    if (!hint) continue;
    const range::Epoch epoch = range->second.epoch;
    commands.push_back({id, epoch, range::SplitAt{*hint, child_of(id, epoch.boundary_ver)}});
  }
  return commands;
}

}  // namespace skald::balancers
