// Puts a listener's mount point into the topics and filters of its clients
// (docs/guides/listener-topics.md). Pure.
//
// A mount point is plain text. It has no wildcards, and does not begin with `$`.
#pragma once

#include <string>
#include <string_view>

#include "mqtt/protocol/topic/delayed.h"
#include "mqtt/protocol/topic/streams.h"
#include "mqtt/protocol/topic/topic.h"

namespace skald::topic {

/// EMQX's prefix of exclusive subscriptions, which Skald refuses.
inline constexpr std::string_view kExclusive = "$exclusive/";

/// True if a topic or plain filter is the mount point with something behind it. The filter `a/#`
/// also matches the topics `a` and `a/`, which are not within `a/`.
constexpr bool is_within(std::string_view mount_point, std::string_view text) {
  return text.size() > mount_point.size() && text.starts_with(mount_point);
}

/// Sets `out` to the topic of a PUBLISH, with the mount point before its destination. A malformed
/// `$delayed/` stays as it is, so that it is refused.
inline void mount_name(std::string_view mount_point, std::string_view name, std::string& out) {
  const std::string_view inner = name.starts_with(kDelayed) ? parse_delayed(name).topic : name;
  out.assign(name);
  if (!inner.empty()) out.insert(name.size() - inner.size(), mount_point);
}

/// Puts the mount point before the part of a subscription that is matched against topics. A text
/// without that part stays as it is: it is invalid, or the name of a queue or stream.
inline void mount_filter(std::string_view mount_point, std::string& subscription) {
  const bool is_plain = !is_shared(subscription) && !is_stream(subscription);
  const std::size_t inner = is_plain ? subscription.size() : topics_of(subscription).size();
  if (inner > 0 && !subscription.starts_with(kExclusive))
    subscription.insert(subscription.size() - inner, mount_point);
}

}  // namespace skald::topic
