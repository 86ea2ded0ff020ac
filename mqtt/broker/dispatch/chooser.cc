#include "mqtt/broker/dispatch/chooser.h"

#include <utility>

namespace skald::dispatch {

void Chooser::age() { older_ = std::exchange(recent_, {}); }

std::uint64_t& Chooser::turn_of(std::uint64_t key) {
  if (const auto at = recent_.find(key); at != recent_.end()) return at->second;
  if (recent_.size() >= groups_max_) age();
  const auto known = older_.find(key);
  // A new group starts at a random position. Use only 32 random bits: that is fair enough for any
  // group size, and keeps the 64-bit counter from overflowing.
  const std::uint64_t turn = known != older_.end() ? known->second : random_.next() >> 32;
  if (known != older_.end()) older_.erase(known);
  return recent_[key] = turn;
}

}  // namespace skald::dispatch
