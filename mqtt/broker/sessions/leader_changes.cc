#include "mqtt/broker/sessions/leader_changes.h"

#include <algorithm>

namespace skald::broker {

bool LeaderChanges::admits(const inbox::Deliver& delivery, Leader& newest, mqtt::TimeMs until_ms) {
  const std::uint64_t session = delivery.owner.session;
  const bool is_old = delivery.leader.is_before(newest);
  if (newest.range != 0 && newest.is_before(delivery.leader))
    changes_.try_emplace(session, Change{newest}).first->second.until_ms = until_ms;
  if (!is_old) newest = delivery.leader;
  const auto found = changes_.find(session);
  if (found == changes_.end()) return !is_old;
  Change& change = found->second;
  // Messages that were delivered before the change may have overtaken those of earlier leaders.
  if (delivery.leader.is_before(change.former)) return false;
  const mqtt::PublicationInfo& info = delivery.publication->info();
  const auto [highest, is_new] = change.sequences.try_emplace(info.publisher.epoch.node.value);
  const bool is_overtaken = is_old && info.sequence < highest->second;
  highest->second = std::max(highest->second, info.sequence);
  publishers_ += is_new ? 1 : 0;
  if (size() > kEntriesMax) end(found);
  return !is_overtaken;
}

void LeaderChanges::tick(mqtt::TimeMs now_ms) {
  for (auto at = changes_.begin(); at != changes_.end();) {
    const auto one = at++;
    if (one->second.until_ms <= now_ms) end(one);
  }
}

void LeaderChanges::end(Changes::iterator change) {
  publishers_ -= change->second.sequences.size();
  changes_.erase(change);
}

}  // namespace skald::broker
