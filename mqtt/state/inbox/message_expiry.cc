// Removes expired messages from the queues of sessions [MQTT-3.3.2-5].
//
// A message that may have been sent stays, because the client may hold its packet id. So the range
// drops only messages above Inbox::expires_above(), and only in these cases:
// * The session is offline, or its connection obeys a Mark.
// * The message is *hidden*: it had expired when the current connection attached. page() omits it,
//   so the connection neither reads nor sends it, and the Attach need not erase it.
//
// The indexes follow from the records alone, so a rebuilt replica sweeps in the same order.
#include <algorithm>
#include <memory>
#include <utility>

#include "mqtt/state/inbox/codec.h"
#include "mqtt/state/inbox/guards.h"
#include "mqtt/state/inbox/state_machine.h"

namespace skald::inbox {

bool StateMachine::is_hidden(const Session& session, Seq seq, mqtt::TimeMs expiry_ms) {
  return session.hides_expired && seq > session.inbox->expires_above() && expiry_ms != 0 &&
         expiry_ms <= (session.incarnation >> kIncarnationBits) / 1000;
}

/// Requires: `expiry_ms` is not 0.
void StateMachine::index_expiry(Session& session, Seq seq, mqtt::TimeMs expiry_ms) {
  if (seq <= session.inbox->expires_above() && SKALD_GUARD(Guard::kSentOutlastsExpiry)) return;
  std::unique_ptr<Expiring>& expiring = session.inbox->edit_traffic().expiring;
  if (!expiring) expiring = std::make_unique<Expiring>();
  expiring->messages.insert({expiry_ms, seq});
  plan_sweep(session);
}

void StateMachine::unindex_expiry(Session& session, Seq seq, mqtt::TimeMs expiry_ms) {
  std::unique_ptr<Expiring>& expiring = session.inbox->edit_traffic().expiring;
  if (!expiring || expiring->messages.erase({expiry_ms, seq}) == 0) return;
  if (!expiring->messages.empty()) return plan_sweep(session);
  table_.set_sweep(session, 0);
  expiring.reset();
}

/// Call this when the session's earliest expiry or its connection has changed. Sweeps fall on whole
/// seconds, so that one Tick serves many messages.
void StateMachine::plan_sweep(Session& session) {
  const Expiring* expiring = session.inbox->traffic().expiring.get();
  if (expiring == nullptr) return;
  const auto [expiry_ms, seq] = *expiring->messages.begin();
  const bool may_drop =
      !session.online() || session.inbox->mark || is_hidden(session, seq, expiry_ms);
  const std::uint64_t second = std::min((expiry_ms - 1) / 1000 + 1, UINT64_MAX / 2'000'000);
  table_.set_sweep(session, may_drop ? second * 1'000'000 : 0);
}

/// Call this when a connection has attached to a persistent session.
void StateMachine::hide_expired(const Work& work, Session& session) {
  const Expiring* expiring = session.inbox->traffic().expiring.get();
  session.hides_expired = expiring != nullptr &&
                          expiring->messages.begin()->first <= work.context.stamp_us / 1000 &&
                          SKALD_GUARD(Guard::kExpiredHidden);
  plan_sweep(session);
}

/// Raises Inbox::sent_up_to when a connection has ended, and lowers its mark to that. Without a
/// mark, hidden messages up to there are dropped at once. Otherwise the next connection would send
/// them, after newer ones. The caller writes the session's record.
void StateMachine::count_as_sent(Work& work, Session& session, Seq up_to) {
  Inbox& inbox = *session.inbox;
  if (inbox.mark > up_to) {
    const Seq unused_end = *std::exchange(inbox.mark, up_to);
    const auto& messages = inbox.traffic().messages;
    for (auto at = messages.upper_bound(up_to); at != messages.end() && at->first <= unused_end;
         ++at) {
      if (at->second.expiry_ms != 0) index_expiry(session, at->first, at->second.expiry_ms);
    }
  }
  for (Seq after = inbox.sent_up_to; !inbox.mark && inbox.traffic().expiring;) {
    const auto next = inbox.traffic().messages.upper_bound(after);
    if (next == inbox.traffic().messages.end() || next->first > up_to) break;
    after = next->first;
    const mqtt::TimeMs expiry_ms = next->second.expiry_ms;
    if (is_hidden(session, after, expiry_ms) && SKALD_GUARD(Guard::kHiddenNeverSent)) {
      drop_expired(work, session, after);
    } else if (expiry_ms != 0) {
      unindex_expiry(session, after, expiry_ms);
    }
  }
  session.hides_expired = false;
  plan_sweep(session);
  if (std::exchange(inbox.sent_up_to, up_to) == up_to) return;
  work.put(queue_key(session.key()), queue_value(inbox.last, up_to, work.context.level));
}

/// Raises the mark over the first `reach` messages, or future ones, and returns an encoded Mark. It
/// drops the expired ones on its way, and ends early if they are many. The caller writes the
/// session's record.
std::string StateMachine::raise_mark(Work& work, Session& session, std::uint32_t reach) {
  Inbox& inbox = *session.inbox;
  Mark mark{.before = inbox.expires_above(), .stamp_ms = work.context.stamp_us / 1000};
  const auto& messages = inbox.traffic().messages;
  for (auto at = messages.begin(); reach > 0;) {
    if (at == messages.end()) {
      mark.up_to = inbox.last + reach;
      break;
    }
    const auto [seq, queued] = *at++;
    const bool was_unsent = seq > mark.before && queued.expiry_ms != 0;
    if (was_unsent && queued.expiry_ms <= mark.stamp_ms) {
      if (work.applied.writes.size() >= kBulkWrites) break;
      drop_expired(work, session, seq);
      at = messages.upper_bound(seq);
    } else {
      if (was_unsent) unindex_expiry(session, seq, queued.expiry_ms);
      --reach;
    }
    mark.up_to = seq;
  }
  inbox.mark = mark.up_to = std::max(mark.up_to, mark.before);
  return kMarkFormat.encode(work.context.level, mark);
}

void StateMachine::drop_expired(Work& work, Session& session, Seq seq) {
  const Queued queued = session.inbox->traffic().messages.at(seq);
  drops_.add(session.inbox->usage.tenant(), mqtt::Drop::expired);
  drop_message(work, session, seq, Receipt::Outcome::expired);
  const bool payload_stays = payloads_.contains({hash_byte(session.hash), queued.payload});
  swept_.bytes += session.key().size() + (payload_stays ? 0 : std::uint64_t{queued.bytes});
  if (std::exchange(swept_.last, &session) != &session && swept_.sessions.size() < kToldLost)
    swept_.sessions.push_back(name_of(session.key()));
}

/// Drops expired messages, earliest first, until `is_enough`.
void StateMachine::sweep_session(Work& work, Session& session,
                                 absl::FunctionRef<bool()> is_enough) {
  while (const Expiring* expiring = session.inbox->traffic().expiring.get()) {
    const auto [expiry_ms, seq] = *expiring->messages.begin();
    if (expiring->sweep_us == 0 || expiry_ms > work.context.stamp_us / 1000 || is_enough()) break;
    drop_expired(work, session, seq);
  }
}

/// Stops after about `limit` writes.
void StateMachine::sweep_messages(Work& work, std::size_t limit) {
  if (!next_sweep_us()) return;
  const std::size_t end = work.applied.writes.size() + limit;
  const auto is_enough = [&] { return work.applied.writes.size() >= end; };
  while (!is_enough()) {
    Session* session = table_.first_to_sweep(work.context.stamp_us);
    if (session == nullptr) return;
    sweep_session(work, *session, is_enough);
  }
}

std::optional<std::uint64_t> StateMachine::next_sweep_us() const {
  if (!remains_.sessions().empty()) return 0;
  if (!SKALD_GUARD(Guard::kExpiredSwept)) return std::nullopt;
  return table_.next_sweep_us();
}

}  // namespace skald::inbox
