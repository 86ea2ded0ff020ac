#include "mqtt/connectors/bridge/retained_sync.h"

#include <functional>

namespace skald::bridge {
namespace {

/// The node does not report when its queue for the bridge is empty. The bridge assumes that it is
/// empty after this long without signs of a backlog.
constexpr std::uint64_t kQuietMs = 500;
/// Retained messages that arrive within this time after connecting count as backlog. Later ones
/// count as live traffic; otherwise a steady stream of them would keep the bridge from catching up.
constexpr std::uint64_t kReplayMs = 1000;
/// The longest time to wait for the node's backlog to drain. The bridge subscribes to two-way
/// topics at the other broker only afterwards, and on a saturated link the backlog might never
/// drain.
constexpr std::uint64_t kCatchUpMaxMs = 60'000;

std::size_t hash_of(std::string_view text) { return std::hash<std::string_view>{}(text); }

}  // namespace

void RetainedSync::begin(std::uint64_t pongs, std::uint64_t now_ms) {
  std::erase_if(passed_, [pongs](const auto& one) { return one.second.pong > pongs; });
  began_ms_ = busy_ms_ = now_ms;
  caught_up_ = false;
}

void RetainedSync::retained_seen(std::uint64_t now_ms) {
  if (now_ms - began_ms_ < kReplayMs) busy_ms_ = now_ms;
}

void RetainedSync::tick(std::uint64_t now_ms) {
  caught_up_ |= now_ms - busy_ms_ >= kQuietMs || now_ms - began_ms_ >= kCatchUpMaxMs;
  if (caught_up_) early_.clear();
}

bool RetainedSync::is_stale(std::string_view topic, std::string_view payload) const {
  if (caught_up_) return false;
  const auto found = passed_.find(hash_of(topic));
  return found != passed_.end() && found->second.payload == hash_of(payload);
}

void RetainedSync::passed(std::string_view topic, std::string_view payload, std::uint64_t pong) {
  const std::size_t key = hash_of(topic);
  if (passed_.size() < kTopicsMax || passed_.contains(key)) passed_[key] = {hash_of(payload), pong};
}

void RetainedSync::crossed(Side from, std::string_view topic) {
  if (caught_up_ || early_.size() >= kTopicsMax) return;
  has_conflict_ |= early_.try_emplace(hash_of(topic), from).first->second != from;
}

bool RetainedSync::is_on_its_way(std::string_view topic, std::uint64_t pongs) const {
  const auto found = passed_.find(hash_of(topic));
  return found != passed_.end() && found->second.pong > pongs;
}

void RetainedSync::replaced(std::string_view topic) { passed_.erase(hash_of(topic)); }

}  // namespace skald::bridge
