// The rate at which one tenant may write on one loop (docs/guides/room.md).
//
// Whatever is written leaves garbage, which is charged to nobody. So all loops together write at
// most half the tenant's room a second, and each only 2 MiB while a store is behind. If the disk
// reaches its reserve all the same, each loop writes 1 MiB, and beyond that very little.
//
// A pure value, owned by the tenant's account (mqtt/broker/room/storage_accounts.h).
#pragma once

#include <algorithm>
#include <cstdint>

#include "mqtt/access/tenant/budget_guards.h"
#include "mqtt/access/tenant/storage_budgets.h"

namespace skald::tenant {

class WritePace {
 public:
  /// `loops` is the number of loops of all nodes.
  void count(std::uint64_t bytes, const Room& room, std::uint64_t loops, std::uint64_t now_ms) {
    const auto add = [&](std::uint64_t& until_us, std::uint64_t per_s) {
      until_us = std::max(until_us, now_ms * 1000) + bytes * 1'000'000 / per_s;
    };
    // Measurements lag by 0.6 s, and a byte is on disk up to three times: in the log, in a table,
    // and in a compaction's output. So the room lasts until its use is seen.
    const std::uint64_t half = (room.share.disk + room.allowance.disk) / loops / 2;
    add(until_us_, room.is_behind ? kLeastPerS : std::max(half, kLeastPerS));
    if (room.is_in_reserve) add(reserve_until_us_, kInReservePerS);
  }
  bool is_exceeded(const Room& room, std::uint64_t now_ms) const {
    if (until_us_ > (now_ms + kBurstMs) * 1000 && SKALD_GUARD(budget::Guard::kWritesPaced))
      return true;
    return room.is_in_reserve && reserve_until_us_ > (now_ms + kBurstInReserveMs) * 1000 &&
           SKALD_GUARD(budget::Guard::kReservePaced);
  }

 private:
  static constexpr std::uint64_t kLeastPerS = 2 << 20;
  static constexpr std::uint64_t kBurstMs = 250;
  static constexpr std::uint64_t kInReservePerS = 128 << 10;
  static constexpr std::uint64_t kBurstInReserveMs = 1000 * (1 << 20) / kInReservePerS;

  std::uint64_t until_us_ = 0;          // when all writes would be done at the allowed rate
  std::uint64_t reserve_until_us_ = 0;  // the same for the writes into a reserve
};

}  // namespace skald::tenant
