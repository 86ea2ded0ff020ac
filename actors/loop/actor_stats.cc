#include "actors/loop/actor_stats.h"

#include <map>

namespace skald::actors {

namespace {

/// The registry of all ActorStats. It is global, like the log, because actors are created in many
/// places.
struct Registry {
  std::mutex mutex;
  std::map<std::uint64_t, const ActorStats*> all;  // the oldest first
  std::uint64_t last = 0;

  std::uint64_t add(const ActorStats* actor_stats) {
    const std::lock_guard lock(mutex);
    all.emplace(++last, actor_stats);
    return last;
  }
};

/// Returns the registry. It is never destroyed, because after a hung shutdown actors may still use
/// it while static destructors run.
Registry& registry() {
  static Registry& all = *new Registry;
  return all;
}

}  // namespace

ActorStats::ActorStats(std::string thread)
    : thread_(std::move(thread)), number_(registry().add(this)) {}

ActorStats::~ActorStats() {
  const std::lock_guard lock(registry().mutex);
  registry().all.erase(number_);
}

void ActorStats::say(std::string state) {
  const std::lock_guard lock(registry().mutex);
  state_ = std::move(state);
}

std::vector<ActorStats::Info> ActorStats::all() {
  std::vector<Info> info;
  const std::lock_guard lock(registry().mutex);
  for (const auto& [number, actor_stats] : registry().all) {
    const char* const kind = actor_stats->kind_.load(std::memory_order_relaxed);
    if (kind == nullptr) continue;
    const std::uint64_t handled = actor_stats->handled_.load(std::memory_order_relaxed);
    const std::uint64_t queued = actor_stats->queued_.load(std::memory_order_relaxed);
    info.push_back({number, kind, actor_stats->thread_, actor_stats->state_,
                    queued - std::min(handled, queued), handled});
  }
  return info;
}

}  // namespace skald::actors
