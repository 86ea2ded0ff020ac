// What stored state costs, in the two budgets that it uses (storage_budgets.h).
//
// The figures are estimates for one node, before compression; docs/reference/sizing.md has
// measurements. A replica and a loop must count the same thing alike, so all of them are here.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "mqtt/access/tenant/tallies.h"

namespace skald::tenant {

/// Bytes of disk and of memory.
struct Amount {
  std::uint64_t disk = 0;
  std::uint64_t memory = 0;

  bool operator==(const Amount&) const = default;
  Amount operator+(Amount more) const { return {disk + more.disk, memory + more.memory}; }
  /// Stops at 0.
  Amount operator-(Amount less) const {
    return {disk - std::min(disk, less.disk), memory - std::min(memory, less.memory)};
  }
  Amount operator*(std::uint64_t times) const { return {disk * times, memory * times}; }
  Amount& operator+=(Amount more) { return *this = *this + more; }
  Amount& operator-=(Amount less) { return *this = *this - less; }
  bool fits(Amount room) const { return disk <= room.disk && memory <= room.memory; }
  void fields(auto& f) { f(disk, memory); }
};

/// Bytes that are only in a record, and bytes that are in memory, too.
inline constexpr Amount kDiskByte{1, 0};
inline constexpr Amount kResidentByte{1, 1};

// Each of these comes on top of its names and content.
inline constexpr Amount kSession{100, 300};
inline constexpr Amount kSubscription{40, 30};
inline constexpr Amount kSessionMessage{64, 32};
inline constexpr Amount kQueue{200, 1500};
/// Each partition of a stream also holds the filter.
inline constexpr Amount kPartition{200, 2000};
inline constexpr Amount kQueueMessage{3, 3};
/// More for one that has been sent, and has returned to its queue.
inline constexpr Amount kReturnedMessage{40, 150};

/// The bytes of disk that the name of a session or queue adds to each of its records. A short name
/// adds none, because neighbouring keys in a table share it.
inline std::uint64_t key_bytes(std::string_view name) {
  constexpr std::size_t kShortName = 256;
  return name.size() - std::min(name.size(), kShortName);
}

/// The bytes of disk that so many subscription identifiers add to a message in a session. The first
/// few are a part of kSessionMessage.
inline std::uint64_t id_bytes(std::size_t ids) {
  constexpr std::size_t kFewIds = 4;
  return sizeof(std::uint32_t) * (ids - std::min(ids, kFewIds));
}

/// A filter or topic in a trie, and as a key. Its first levels are mostly shared with others.
inline Amount cost_of_path(std::string_view path) {
  constexpr std::uint64_t kSharedLevels = 3;
  const auto levels = static_cast<std::uint64_t>(std::ranges::count(path, '/')) + 1;
  return {40 + path.size(),
          2 * path.size() + 140 * (std::max(levels, kSharedLevels + 1) - kSharedLevels)};
}

/// A retained payload of this size is not kept in memory.
inline constexpr std::size_t kRetainedOnDiskBytes = 512;

/// `bytes`: mqtt::Publication::size_bytes(), which includes `payload_bytes`.
inline Amount cost_of_retained(std::string_view topic, std::uint64_t bytes,
                               std::uint64_t payload_bytes) {
  return cost_of_path(topic) +
         Amount{bytes, bytes - (payload_bytes < kRetainedOnDiskBytes ? 0 : payload_bytes)};
}

/// What each tenant holds in one state machine.
using Ledger = Tallies<Amount>;

}  // namespace skald::tenant
