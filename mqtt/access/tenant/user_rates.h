// The rate at which each user has messages stored through one node, for the limit of its role
// (auth::UserLimits).
//
// Each user has a token bucket that holds kBurstS seconds of its limit. A full bucket needs no
// entry, so only users that have lately stored something take memory. Reads no clock.
#pragma once

#include <absl/container/flat_hash_map.h>
#include <absl/hash/hash.h>

#include <algorithm>
#include <cstdint>
#include <string_view>

namespace skald::tenant {

class UserRates {
 public:
  static constexpr std::uint64_t kBurstS = 10;

  /// Counts `bytes` if they fit into the user's bucket. Otherwise returns false, and counts
  /// nothing. Requires: `per_second` > 0, and `bytes` is at most a packet's size.
  bool spend(std::string_view tenant, std::string_view user, std::uint64_t bytes,
             std::uint64_t per_second, std::uint64_t now_ms) {
    const std::uint64_t now_us = now_ms * 1000;
    if (now_us >= sweep_us_) {
      absl::erase_if(full_at_us_, [now_us](const auto& one) { return one.second <= now_us; });
      full_at_us_.rehash(0);
      sweep_us_ = now_us + kBurstUs;
    }
    std::uint64_t& full_at_us = full_at_us_[absl::HashOf(tenant, user)];
    const std::uint64_t next_us = std::max(full_at_us, now_us) + bytes * 1'000'000 / per_second;
    if (next_us > now_us + kBurstUs) return false;
    full_at_us = next_us;
    return true;
  }

 private:
  static constexpr std::uint64_t kBurstUs = kBurstS * 1'000'000;

  // The key is a hash, because a login service may choose long names.
  absl::flat_hash_map<std::size_t, std::uint64_t> full_at_us_;
  std::uint64_t sweep_us_ = 0;
};

}  // namespace skald::tenant
