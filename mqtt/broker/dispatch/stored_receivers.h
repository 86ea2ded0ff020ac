// Tells which receivers of a match would store a publication, and so need room for it.
//
// Pure functions. Their results are valid as long as the entry.
#pragma once

#include <algorithm>

#include "mqtt/broker/dispatch/match_cache.h"
#include "mqtt/protocol/topic/topic.h"

namespace skald::dispatch {

/// False if the message goes straight to one connected member (shared_dispatch.cc).
inline bool goes_through_queue(const SharedTarget& target, codec::QoS qos) {
  return qos != codec::QoS::at_most_once ||
         (target.group->queue && (target.group->queue->declared || target.has_unequal_rights)) ||
         !target.id.starts_with(topic::kShare);
}

/// The queue or stream that would store the message; null if there is none.
inline const dist::QueueReceiver* storing_queue(const SharedTarget& target, codec::QoS qos) {
  return target.group->queue && goes_through_queue(target, qos) ? &*target.group->queue : nullptr;
}

/// The persistent sessions, if any of them would store the message; otherwise null.
inline const dist::InboxMatches* storing_inboxes(const MatchEntry& entry, codec::QoS qos) {
  const dist::InboxMatches* inboxes = entry.routes.inboxes.get();
  const bool stores = inboxes != nullptr && qos != codec::QoS::at_most_once &&
                      (inboxes->is_fleet() || inboxes->reaches(codec::QoS::at_least_once, nullptr));
  return stores ? inboxes : nullptr;
}

inline bool is_stored(const MatchEntry& entry, codec::QoS qos) {
  const auto stores = [qos](const SharedTarget& one) { return storing_queue(one, qos) != nullptr; };
  return std::ranges::any_of(entry.groups, stores) || storing_inboxes(entry, qos) != nullptr;
}

}  // namespace skald::dispatch
