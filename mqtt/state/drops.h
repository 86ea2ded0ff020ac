// The reasons for which a message is dropped, and the counters of such drops.
//
// Each drop is counted under one reason, on one node of the cluster. The monitor derives every sum,
// metric and event from this list. docs/reference/principles.md explains the reasons.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace skald::mqtt {

/// Why P1 allows a drop. Lack of room is no ground: with the default settings, Skald refuses the
/// publish instead.
enum class Ground : std::uint8_t {
  asked,     ///< by a setting that is off by default, a command, the publisher or the receiver
  demanded,  ///< by MQTT
  revoked,   ///< the receiver has no right to the message
  ended,     ///< the receiver's session has ended, or ends because of the drop
  qos0,      ///< the receiver would have got the message with QoS 0, which P1 does not cover
};

/// X(reason, its Ground, its broker::EventKind or none, whether the event names the most affected
/// receiver). The reason's name is also its label. Nothing stores or sends its number.
#define SKALD_DROP_REASONS(X)                            \
  X(queue_full, ended, overflowed, true)                 \
  X(set_aside, asked, none, false)                       \
  X(inbox_full, asked, overflowed, true)                 \
  X(group_full, asked, overflowed, true)                 \
  X(fan_out, asked, overflowed, false)                   \
  X(qos0_slow, qos0, qos0_dropped, false)                \
  X(too_large, demanded, oversize_packet_dropped, false) \
  X(expired, asked, expired, false)                      \
  X(not_authorized, revoked, no_sub_permission, false)   \
  X(oldest, asked, overflowed, false)                    \
  X(session_replaced, ended, none, false)                \
  X(by_client, asked, none, false)                       \
  X(no_member, qos0, none, false)                        \
  X(link_full, ended, none, false)                       \
  X(leader_changed, qos0, none, false)                   \
  X(unreadable, revoked, none, false)                    \
  X(in_doubt, demanded, none, false)                     \
  X(max_deliveries, asked, none, false)                  \
  X(rejected, asked, none, false)                        \
  X(purged, asked, none, false)                          \
  X(ended, ended, none, false)                           \
  X(by_bridge, qos0, none, false)                        \
  X(denied, asked, none, false)

#define SKALD_X(reason, ...) reason,
enum class Drop : std::uint8_t { SKALD_DROP_REASONS(SKALD_X) };
#undef SKALD_X

struct DropReason {
  Drop reason;
  const char* label;
  Ground ground;
};
#define SKALD_X(reason, ground, ...) {Drop::reason, #reason, Ground::ground},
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
