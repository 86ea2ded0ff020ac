#include "kv/liveness/end_epoch_driver.h"

#include <algorithm>

namespace skald::liveness {

void KeyCover::add(const range::Boundary& boundary) {
  std::string start = boundary.start;
  std::optional<std::string> end = boundary.end;
  auto at = parts_.upper_bound(start);
  if (at != parts_.begin()) --at;
  while (at != parts_.end() && (!end || at->first <= *end)) {
    if (at->second && *at->second < start) {
      ++at;
      continue;
    }
    start = std::min(start, at->first);
    end = end && at->second ? std::optional(std::max(*end, *at->second)) : std::nullopt;
    at = parts_.erase(at);
  }
  parts_[start] = std::move(end);
}

bool KeyCover::has(const range::Boundary& boundary) const {
  auto at = parts_.upper_bound(boundary.start);
  if (at == parts_.begin()) return false;
  --at;
  return !at->second || (boundary.end && *boundary.end <= *at->second);
}

std::vector<EndEpochDriver::Send> EndEpochDriver::tick(std::uint64_t now_us, const Tables& tables) {
  std::vector<Send> sends;
  for (auto& [epoch, open] : open_) {
    for (const auto& [store, table] : tables) {
      KeyCover& cover = open.covers[store];
      if (cover.whole()) continue;
      for (const auto& [range, descriptor] : table->ranges()) {
        if (cover.has(descriptor.boundary)) continue;
        const auto [sent, first] = open.sent_us.try_emplace({store, range}, now_us);
        if (!first && now_us - sent->second < retry_us_) continue;
        sent->second = now_us;
        sends.push_back({epoch, store, range});
      }
    }
  }
  return sends;
}

void EndEpochDriver::on_done(LivenessEpoch epoch, store::StoreNumber store,
                             const range::Boundary& boundary) {
  const auto found = open_.find(epoch);
  if (found != open_.end()) found->second.covers[store].add(boundary);
}

std::vector<LivenessEpoch> EndEpochDriver::complete(const Tables& tables) const {
  std::vector<LivenessEpoch> done;
  for (const auto& [epoch, open] : open_) {
    const bool all = std::all_of(tables.begin(), tables.end(), [&](const auto& item) {
      const auto cover = open.covers.find(item.first);
      return cover != open.covers.end() && cover->second.whole();
    });
    if (all) done.push_back(epoch);
  }
  return done;
}

}  // namespace skald::liveness
