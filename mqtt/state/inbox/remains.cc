// The *remains* of an ended session: its messages, if they were too many for one command.
//
// They count as dropped when the session ends, and keep their room until Ticks have erased them.
// They need no record of their own. A stored message is among the remains if its name has no
// persistent session, or if it is not above that session's Inbox::floor.
#include <memory>
#include <utility>

#include "mqtt/state/inbox/state_machine.h"

namespace skald::inbox {

Seq StateMachine::last_of_remains(std::uint64_t hash, std::string_view prefix) const {
  const Session* remains = remains_.find(hash, prefix);
  return remains == nullptr ? 0 : remains->inbox->traffic().messages.rbegin()->first;
}

/// Finds or adds them. The caller must leave at least one message there.
Session& StateMachine::remains_of(std::uint64_t hash, std::string_view prefix) {
  if (Session* found = remains_.find(hash, prefix)) return *found;
  Session& remains = remains_.add(hash, prefix, {});
  remains.inbox = std::make_unique<Inbox>(usage_of(tenant_of(prefix)));
  return remains;
}

/// Takes all messages from a session that ends.
void StateMachine::leave_remains(Work& work, Session& session) {
  if (session.inbox->traffic().messages.empty()) return;
  while (const Seq seq = receipts_.first_queued(session.key()))
    settle_receipt(work, session, seq, Receipt::Outcome::session_ended);
  Traffic& from = session.inbox->edit_traffic();
  Traffic& to = remains_of(session.hash, session.key()).inbox->edit_traffic();
  to.messages.empty() ? to.messages.swap(from.messages) : to.messages.merge(from.messages);
  if (!to.id_bytes) to.id_bytes.swap(from.id_bytes);
  if (from.id_bytes) to.id_bytes->merge(*from.id_bytes);
}

/// Stops after about `limit` writes.
void StateMachine::erase_remains(Work& work, std::size_t limit) {
  const std::size_t end = work.applied.writes.size() + limit;
  while (!remains_.sessions().empty() && work.applied.writes.size() < end) {
    Session& remains = *remains_.sessions().begin()->session;
    auto& messages = remains.inbox->edit_traffic().messages;
    const auto [seq, queued] = *messages.begin();
    uncount_message(remains, seq, queued);
    erase_message(work, remains, seq, queued);
    messages.erase(messages.begin());
    if (messages.empty()) remains_.remove(remains);
  }
}

}  // namespace skald::inbox
