#include "actors/loop/actor_card.h"

#include <map>

namespace skald::actors {

namespace {

/// The registry of all ActorCards. It is global, like the log, because actors are created in many
/// places.
struct Cards {
  std::mutex mutex;
  std::map<std::uint64_t, const ActorCard*> all;  // the oldest first
  std::uint64_t last = 0;

  std::uint64_t add(const ActorCard* card) {
    const std::lock_guard lock(mutex);
    all.emplace(++last, card);
    return last;
  }
};

/// Returns the registry. It is never destroyed, because after a hung shutdown actors may still use
/// it while static destructors run.
Cards& cards() {
  static Cards& all = *new Cards;
  return all;
}

}  // namespace

ActorCard::ActorCard(std::string thread) : thread_(std::move(thread)), number_(cards().add(this)) {}

ActorCard::~ActorCard() {
  const std::lock_guard lock(cards().mutex);
  cards().all.erase(number_);
}

void ActorCard::say(std::string state) {
  const std::lock_guard lock(cards().mutex);
  state_ = std::move(state);
}

std::vector<ActorCard::Seen> ActorCard::all() {
  std::vector<Seen> seen;
  const std::lock_guard lock(cards().mutex);
  for (const auto& [number, card] : cards().all) {
    const char* const kind = card->kind_.load(std::memory_order_relaxed);
    if (kind == nullptr) continue;
    const std::uint64_t handled = card->handled_.load(std::memory_order_relaxed);
    const std::uint64_t queued = card->queued_.load(std::memory_order_relaxed);
    seen.push_back(
        {number, kind, card->thread_, card->state_, queued - std::min(handled, queued), handled});
  }
  return seen;
}

}  // namespace skald::actors
