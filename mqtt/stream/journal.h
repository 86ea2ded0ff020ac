// The two streams of the journal (docs/internals/problems.md).
//
// No login can have their tenant, and they have no routes, so no client reaches them. The first
// Append creates a partition. No list shows them, no command changes them, and no budget is
// charged.
#pragma once

#include <string_view>

#include "mqtt/stream/types.h"

namespace skald::stream {

inline constexpr std::string_view kJournalTenant = "$journal";
/// Partition 1 has the events of tenants, so that those never displace the others.
inline constexpr std::string_view kJournalEvents = "events";
inline constexpr std::string_view kJournalMinutes = "minutes";

/// All replicas must agree on these values, so a change needs a new level.
inline Declaration journal_declaration(std::string_view stream) {
  constexpr std::uint32_t kDayS = 86'400;
  return {.birth = 1,
          .version = 1,
          .settings = stream == kJournalEvents ? Settings{"#", 2, 1, {16 << 20, 31 * kDayS}}
                                               : Settings{"#", 1, 1, {64 << 20, 8 * kDayS}}};
}

}  // namespace skald::stream
