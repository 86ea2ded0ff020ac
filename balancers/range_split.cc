#include "balancers/range_split.h"

#include <algorithm>
#include <set>

#include "balancers/guards.h"
#include "config/base/random.h"
#include "kv/range/child_id.h"

namespace skald::balancers {
namespace {

constexpr std::size_t kRangesForNode = 2;

/// The first bytes of the keys in `boundary`, as a half-open interval. They are a hash.
std::pair<int, int> hashes_in(const range::Boundary& boundary) {
  const auto first = [](const std::string& key) { return static_cast<unsigned char>(key[0]); };
  return {first(boundary.start), boundary.end ? first(*boundary.end) : 256};
}

/// The widest ranges, as many as are missing for the nodes.
std::set<RangeId> too_wide(const View& view, std::size_t ranges_max) {
  if (!view.spreads || !view.landscape->routes().gaps().empty() ||
      !SKALD_GUARD(Guard::kRangesForNodes))
    return {};
  const std::size_t nodes = std::ranges::count_if(
      view.stores, [](const StoreInfo& seen) { return seen.silent_us == 0 && seen.is_willing(); });
  std::set<std::pair<int, RangeId>, std::greater<>> by_width;
  for (const auto& [id, range] : view.ranges()) {
    const auto [begin, end] = hashes_in(range.boundary);
    by_width.emplace(end - begin, id);
  }
  std::set<RangeId> widest;
  for (const auto& [width, id] : by_width) {
    if (by_width.size() + widest.size() >= std::min(kRangesForNode * nodes, ranges_max)) break;
    if (2 * width > by_width.begin()->first) widest.insert(id);
  }
  return widest;
}

/// Such a replica may vote without applying. It would then be missing in the quorum of a new range.
bool has_damaged_replica(const View& view, const range::Descriptor& range) {
  return std::ranges::any_of(range.replicas, [&view](const range::Replica& one) {
    const landscape::StoreView* const seen = view.landscape->store(one.store);
    return seen != nullptr && seen->last.condition != landscape::Condition::sound;
  });
}

}  // namespace

Command split_in_half(const range::Descriptor& range) {
  const auto [begin, end] = hashes_in(range.boundary);
  return {range.id, range.epoch,
          range::SplitAt{std::string(1, static_cast<char>((begin + end) / 2)),
                         range::child_of(range.id, range.epoch.boundary_ver)}};
}

std::vector<Command> range_split(const View& view, const SplitLimits& limits) {
  std::vector<Command> commands;
  const std::set<RangeId> widest = too_wide(view, limits.ranges_max);
  for (const auto& [id, load] : view.loads) {
    if (view.ranges().size() + commands.size() >= limits.ranges_max) break;
    const auto range = view.ranges().find(id);
    if (range == view.ranges().end() || has_damaged_replica(view, range->second)) continue;
    const std::optional<std::string> hint = range::split_hint(load, limits.load);
    if (widest.contains(id)) {
      commands.push_back(split_in_half(range->second));
      commands.back().reason = "there are fewer than two ranges for each node";
    } else if (hint && !membership_of(range->second).is_changing) {
      const range::Epoch epoch = range->second.epoch;
      commands.push_back(
          {id, epoch, range::SplitAt{*hint, range::child_of(id, epoch.boundary_ver)},
           "it has " + std::to_string((load.stored.bytes_below + load.stored.bytes_above) >> 20) +
               " MiB, and takes " + std::to_string(load.operations_per_s) + " operations and " +
               std::to_string(load.bytes_per_s >> 20) + " MiB a second"});
    }
  }
  return commands;
}

}  // namespace skald::balancers
