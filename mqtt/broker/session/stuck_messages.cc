#include "mqtt/broker/session/stuck_messages.h"

namespace skald::session {

void StuckMessages::ended(const inbox::Name& name, inbox::Incarnation birth, inbox::Seq seq) {
  const auto found = sessions_.find(name);
  if (seq == 0) {
    if (found == sessions_.end()) return;
    turns_.erase(found->second.turn);
    sessions_.erase(found);
    return;
  }
  Entry& entry = found != sessions_.end() ? found->second : sessions_[name];
  if (entry.birth != birth || entry.stuck.seq != seq) entry.stuck = {.seq = seq};
  entry.birth = birth;
  ++entry.stuck.ends;
  turns_.erase(entry.turn);
  entry.turn = ++last_turn_;
  turns_[entry.turn] = name;
  if (sessions_.size() <= kMax) return;
  sessions_.erase(turns_.begin()->second);
  turns_.erase(turns_.begin());
}

Stuck StuckMessages::of(const inbox::Name& name, inbox::Incarnation birth) const {
  const auto found = sessions_.find(name);
  return found != sessions_.end() && found->second.birth == birth ? found->second.stuck : Stuck{};
}

}  // namespace skald::session
