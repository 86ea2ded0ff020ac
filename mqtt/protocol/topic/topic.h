// Topic names and topic filters: which are valid, and which filter matches which name.
//
// The codec has already checked that names and filters are well-formed UTF-8. The rules here are
// those of MQTT 5.0 sections 4.7 and 4.8.2, applied to every version of the protocol. `matches` is
// the simple definition that every faster matcher is tested against.
#pragma once

#include <cstdint>
#include <string_view>

#include "config/limits.h"

namespace skald::topic {

/// Maximum number of levels in a topic name or filter, regardless of a tenant's settings.
inline constexpr std::uint32_t kMaxLevels = config::kMaxTopicLevels;

struct Limits {
  std::uint32_t max_bytes = 65535;        // including any `$share/<group>/` prefix
  std::uint32_t max_levels = kMaxLevels;  // not counting `$share/<group>/`
  std::uint32_t max_level_bytes = 65535;
};

/// Bridges report their connection state under this prefix, as Mosquitto's do. These are ordinary
/// topics, unlike the $SYS topics that the broker itself publishes.
inline constexpr std::string_view kBridgeStates = "$SYS/broker/connection/";

/// Prefixes of shared subscriptions; `<group>/<filter>` follows (docs/guides/queues.md).
inline constexpr std::string_view kShare = "$share/";
inline constexpr std::string_view kOrderedShare = "$oshare/";
inline constexpr std::string_view kQueue = "$queue/";
inline constexpr std::string_view kSharedPrefixes[] = {kShare, kOrderedShare, kQueue};

/// True if `filter`, the full text from a SUBSCRIBE, begins with the prefix of a shared
/// subscription.
constexpr bool is_shared(std::string_view filter) {
  return filter.starts_with(kShare) || filter.starts_with(kOrderedShare) ||
         filter.starts_with(kQueue);
}

/// Reasons to reject a name or a filter.
enum class Refusal : std::uint8_t {
  none,
  empty,                 // [MQTT-4.7.3-1]
  null_character,        // [MQTT-4.7.3-2]
  too_long,              // [MQTT-4.7.3-3], or the tenant's limit
  too_many_levels,       // more than Limits::max_levels or kMaxLevels
  wildcard_in_name,      // [MQTT-4.7.0-1]
  plus_not_alone,        // [MQTT-4.7.1-2]
  hash_not_alone,        // [MQTT-4.7.1-1]
  hash_not_last,         // [MQTT-4.7.1-1]
  share_without_group,   // [MQTT-4.8.2-1]
  share_group_wildcard,  // [MQTT-4.8.2-2]
  share_without_filter,  // [MQTT-4.8.2-2]
  // The text is `$queue/<name>` with no filter after it. The caller may use the filter from the
  // queue's declaration.
  queue_without_filter,
};

/// Returns a description of the refusal for logs and reason strings. It is never null.
const char* to_string(Refusal refusal);

/// The parts of a subscription's filter. The views point into the parsed text.
struct Filter {
  Refusal refusal = Refusal::none;
  std::string_view group;   // from `$share/<group>/<filter>`; empty if not shared
  std::string_view filter;  // the part that is matched against topics

  bool ok() const { return refusal == Refusal::none; }
  bool shared() const { return !group.empty(); }
};

/// Checks the topic of a PUBLISH or a will.
Refusal check_name(std::string_view name, const Limits& limits = {});

/// Checks a non-shared filter. A `$share/` prefix gets no special treatment here.
Refusal check_plain_filter(std::string_view filter, const Limits& limits = {});

/// Parses the filter of a SUBSCRIBE or UNSUBSCRIBE, `$share/` included.
Filter parse_filter(std::string_view text, const Limits& limits = {});

/// True if `filter` matches `name`. Requires: both are valid, and `filter` is without `$share/`. A
/// leading wildcard does not match a name that begins with `$` [MQTT-4.7.2-1]; `sport/#` also
/// matches `sport`.
bool matches(std::string_view filter, std::string_view name);

/// Returns the first level of `rest`, which may be empty, and removes it. At the last level, sets
/// `more` to false and leaves `rest` unchanged.
inline std::string_view next_level(std::string_view& rest, bool& more) {
  const std::size_t slash = rest.find('/');
  if (slash == std::string_view::npos) {
    more = false;
    return rest;
  }
  const std::string_view level = rest.substr(0, slash);
  rest.remove_prefix(slash + 1);
  return level;
}

}  // namespace skald::topic
