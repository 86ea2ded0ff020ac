// The bridge's session at the local node, as the node's CONNACK describes it.
//
// Pure. A bridge has no storage, and any node may run it next. So the node describes the session in
// the user properties of the bridge's CONNACK, and the bridge keeps three facts in that session.
// They are subscriptions under `$CONTROL/`, to which nobody can publish:
//
//   $CONTROL/bridge/FILTER  the other broker may have a subscription to FILTER
//   $CONTROL/drained/ID     the other broker has no messages of versions of `topics` before ID
//   $CONTROL/release        the session is new or emptied, and stale packet ids are not released
//                           (stale_ids.h)
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "mqtt/connectors/bridge/side.h"
#include "mqtt/connectors/bridge/topic_map.h"
#include "mqtt/protocol/codec/packets.h"

namespace skald::bridge {

inline constexpr std::string_view kReleaseNote = "$CONTROL/release";

/// A tenant's limits for topics do not apply to notes.
inline bool is_note(std::string_view filter) { return filter.starts_with("$CONTROL/"); }
bool is_filter_note(std::string_view filter);
std::string drained_note(const TopicMap& topics);

struct LocalSession {
  bool had_messages = false;           ///< a message has ever been queued for the bridge
  bool holds_ids = false;              ///< it has QoS 2 messages from the bridge that await PUBREL
  std::vector<std::string> filters{};  ///< its subscriptions, notes included

  /// Leaves out the filters beyond the limits of mqtt/protocol/codec/limits.h.
  codec::UserProperties to_properties() const;
  static LocalSession of(const codec::UserProperties& properties);

  bool has_release_note() const;
  /// True if no bridge has forwarded a message of this session yet, as far as the session shows.
  bool is_new() const { return (filters.empty() && !had_messages) || has_release_note(); }
  /// The subscriptions that the bridge may have at `side`, under any configuration.
  std::vector<std::string> subscriptions_at(Side side) const;
};

/// The subscriptions that the bridge needs at `side`. Those at the local node include the notes.
std::vector<TopicMap::Wanted> wanted_at(Side side, const TopicMap& topics);

}  // namespace skald::bridge
