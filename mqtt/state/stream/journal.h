// The two streams of the journal (docs/internals/problems.md).
//
// No login can have their tenant, and they have no routes, so no client reaches them. The first
// Append creates a partition. No list shows them, no command changes them, and no budget is
// charged.
#pragma once

#include <string_view>

#include "mqtt/state/stream/types.h"

namespace skald::stream {

inline constexpr std::string_view kJournalTenant = "$journal";
/// Partition 1 has the events of tenants and strangers, so that those never displace the others.
/// kJournalSurplus has those of them that come beyond their owner's allowance.
inline constexpr std::string_view kJournalEvents = "events";
inline constexpr std::string_view kJournalMinutes = "minutes";
/// The declaration does not count this partition. So it has the limits of each other one, and a
/// replica of level 3 keeps it like those. Only from level 4 on does it get events.
inline constexpr std::uint32_t kJournalSurplus = 2;

/// All replicas must agree on these values, so a change needs a new level.
inline Declaration journal_declaration(std::string_view stream) {
  constexpr std::uint32_t kDayS = 86'400;
  return {.birth = 1,
          .version = 1,
          .settings = stream == kJournalEvents ? Settings{"#", 2, 1, {16 << 20, 31 * kDayS}}
                                               : Settings{"#", 1, 1, {64 << 20, 8 * kDayS}}};
}

}  // namespace skald::stream
