// The reasons for which a message is dropped, and the counters of such drops.
//
// Each drop is counted under one reason, on one node of the cluster. The monitor derives every sum,
// metric and event from this list. docs/reference/metrics.md explains the reasons.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace skald::mqtt {

/// X(reason, its broker::EventKind or none, whether the event names the most affected receiver).
/// The reason's name is also its label. Nothing stores or sends its number.
#define SKALD_DROP_REASONS(X)                  \
  X(queue_full, overflowed, true)              \
  X(set_aside, none, false)                    \
  X(inbox_full, overflowed, true)              \
  X(group_full, overflowed, true)              \
  X(fan_out, overflowed, false)                \
  X(qos0_slow, qos0_dropped, false)            \
  X(too_large, oversize_packet_dropped, false) \
  X(expired, expired, false)                   \
  X(not_authorized, no_sub_permission, false)  \
  X(oldest, overflowed, false)                 \
  X(session_replaced, none, false)             \
  X(by_client, none, false)                    \
  X(no_member, none, false)                    \
  X(link_full, none, false)                    \
  X(leader_changed, none, false)               \
  X(unreadable, none, false)                   \
  X(in_doubt, none, false)                     \
  X(max_deliveries, none, false)               \
  X(rejected, none, false)                     \
  X(purged, none, false)                       \
  X(ended, none, false)                        \
  X(by_bridge, none, false)                    \
  X(without_fields, none, false)               \
  X(denied, none, false)

#define SKALD_X(reason, ...) reason,
enum class Drop : std::uint8_t { SKALD_DROP_REASONS(SKALD_X) };
#undef SKALD_X

struct DropReason {
  Drop reason;
  const char* label;
};
#define SKALD_X(reason, ...) {Drop::reason, #reason},
inline constexpr DropReason kDropReasons[] = {SKALD_DROP_REASONS(SKALD_X)};
#undef SKALD_X

constexpr const char* label_of(Drop reason) {
  return kDropReasons[static_cast<std::size_t>(reason)].label;
}

/// Numbers of dropped messages, by reason.
struct Drops {
  std::array<std::uint64_t, std::size(kDropReasons)> counts{};

  std::uint64_t& operator[](Drop reason) { return counts[static_cast<std::size_t>(reason)]; }
  std::uint64_t operator[](Drop reason) const { return counts[static_cast<std::size_t>(reason)]; }
  void operator+=(const Drops& more) {
    for (std::size_t i = 0; i < counts.size(); ++i) counts[i] += more.counts[i];
  }
  std::uint64_t total() const {
    std::uint64_t sum = 0;
    for (const std::uint64_t count : counts) sum += count;
    return sum;
  }
};

/// The drops of a part that serves many tenants, until its owner passes them on to the monitor.
struct DropsByTenant {
  std::map<std::string, Drops, std::less<>> tenants;

  void add(std::string_view tenant, Drop reason, std::uint64_t count = 1) {
    if (count == 0) return;
    auto found = tenants.find(tenant);
    if (found == tenants.end()) found = tenants.emplace(tenant, Drops{}).first;
    found->second[reason] += count;
  }
  /// Moves the drops of `other` here.
  void take_from(DropsByTenant& other) {
    for (const auto& [tenant, drops] : other.tenants) tenants[tenant] += drops;
    other.tenants.clear();
  }
};

}  // namespace skald::mqtt
