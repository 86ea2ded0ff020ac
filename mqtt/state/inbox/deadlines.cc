// Handles closed connections, wills that fall due, expiring sessions and ended liveness epochs. The
// current time is always taken from the time stamp of the command being applied.
#include <algorithm>
#include <utility>

#include "config/base/assert.h"
#include "config/base/release.h"
#include "mqtt/state/cleanup_guards.h"
#include "mqtt/state/inbox/state_machine.h"
#include "mqtt/state/presence_guards.h"
#include "mqtt/state/process_guards.h"

namespace skald::inbox {
namespace {

constexpr std::uint64_t kSecondUs = 1'000'000;

mqtt::PublicationRef due_at(const mqtt::Publication& will, mqtt::TimeMs due_ms) {
  mqtt::PublicationInfo info = will.info();
  info.stamp_ms = due_ms;
  return mqtt::Publication::make(info, will.tenant(), will.topic(), will.properties(),
                                 will.payload());
}

}  // namespace

/// Takes the session offline and schedules its will. The will is due after its delay or at the end
/// of the session, whichever is sooner [MQTT 5.0 3.1.3.2.2]. After a node drain, it waits at least
/// for the grace period.
void StateMachine::detach(Work& work, Session& session, const Leaving& leaving) {
  Inbox* inbox = session.inbox.get();
  table_.set_owner(session, std::nullopt);
  --usage_of(session)->online;
  session.drained = leaving.why == Detach::Why::drain;
  if (leaving.why == Detach::Why::clean) session.will = {};
  if (inbox == nullptr) session.expiry_s = 0;
  session.left_ms = leaving.stamp_us / 1000;
  session.reason = leaving.reason;
  tell_disconnected(work, session, session.expiry_s > 0, leaving.details);
  if (inbox != nullptr) {
    count_as_sent(
        work, session,
        std::clamp(leaving.sent_up_to.value_or(inbox->last), inbox->sent_up_to, inbox->last));
    inbox->shrink();
  }
  const std::uint64_t stamp_us = leaving.stamp_us;
  const std::uint64_t end_us = stamp_us + session.expiry_s * kSecondUs;
  const bool never_ends = session.expiry_s == kNeverExpires;
  std::uint64_t will_us = 0;
  if (session.will) {
    will_us = stamp_us + session.will_delay_s * kSecondUs;
    if (!never_ends) will_us = std::min(will_us, end_us);
    if (allows(work.context.level, Feature::will_due_time)) {
      const mqtt::TimeMs closed_ms = leaving.closed_ms != 0 ? leaving.closed_ms : stamp_us / 1000;
      session.will = due_at(*session.will, closed_ms + (will_us - stamp_us) / 1000);
    }
    if (session.drained) will_us = std::max(will_us, stamp_us + kDrainGraceS * kSecondUs);
  }
  table_.set_deadlines(session, will_us, never_ends ? 0 : end_us);
  settle(work, session);
}

std::size_t StateMachine::settle(Work& work, Session& session) {
  SKALD_ASSERT(!session.online());
  const std::uint64_t now_us = work.context.stamp_us;
  std::size_t cost = 1;
  if (session.will && session.will_due_us <= now_us) {
    publish_will(work, session);
    if (SKALD_GUARD(mqtt::Guard::kWillTaken)) session.will = {};
    table_.set_deadlines(session, 0, session.inbox != nullptr ? session.inbox->end_due_us : 0);
  }
  if (session.inbox != nullptr) {
    const std::uint64_t end_us = session.inbox->end_due_us;
    if (end_us != 0 && end_us <= now_us && !spare(work, session)) {
      if (session.expiry_s > 0) {
        ++session.inbox->usage->expired;
        if (lost_.size() < kToldLost) {
          lost_.push_back(
              {name_of(session.key()), session.expiry_s, session.inbox->traffic().messages.size()});
        }
      }
      cost += end_inbox(work, session, mqtt::Drop::ended);
    }
  }
  if (session.inbox == nullptr && !session.will) {
    cost += end_session(work, session, mqtt::Drop::ended);
  } else {
    put_session(work, session);
  }
  return cost;
}

/// Erases the persistent part of a session. The Session itself stays, as it may have a pending
/// will.
std::size_t StateMachine::end_inbox(Work& work, Session& session, mqtt::Drop reason) {
  const std::string_view prefix = session.key();
  Inbox& inbox = *session.inbox;
  std::vector<RemoveRoutes::Route> routes;
  inbox.subscriptions.for_each([&](std::string_view filter, const Subscription& one) {
    work.erase(subscription_key(prefix, filter));
    routes.push_back({.filter = std::string(filter), .incarnation = one.incarnation});
  });
  drops_.add(inbox.usage.tenant(), reason, inbox.traffic().messages.size());
  if (work.applied.writes.size() + inbox.traffic().messages.size() > kBulkWrites &&
      allows(work.context.level, Feature::sliced_end))
    leave_remains(work, session);
  for (const auto& [seq, queued] : inbox.traffic().messages) {
    settle_receipt(work, session, seq, Receipt::Outcome::session_ended);
    erase_message(work, session, seq, queued);
  }
  for (const auto& [packet_id, accepted] : inbox.traffic().accepted) {
    work.erase(accepted_key(prefix, packet_id));
  }
  for (const Seq seq : inbox.traffic().received) work.erase(received_key(prefix, seq));
  for (const auto& [id, seen] : inbox.traffic().publishers) {
    work.erase(publisher_key(prefix, {.epoch = id.epoch, .session = id.session}));
  }
  std::size_t positions = 0;
  if (const auto& all = inbox.traffic().positions) {
    positions = all->by_filter.size();
    for (const auto& [filter, position] : all->by_filter) work.erase(position_key(prefix, filter));
  }
  work.erase(queue_key(prefix));
  const std::size_t cost = routes.size() + positions + inbox.traffic().messages.size() +
                           inbox.traffic().received.size() + inbox.traffic().accepted.size() +
                           inbox.traffic().publishers.size();
  if (!routes.empty()) {
    const std::uint64_t id = next_number(work);
    const bool may_be_added = session.has_fenced && SKALD_GUARD(cleanup::Guard::kLateRouteRefused);
    add_intent(work, prefix, id,
               RemoveRoutes{id, name_of(prefix), std::move(routes), may_be_added});
  }
  uncount_inbox(session);
  table_.set_deadlines(session, session.will_due_us, 0);
  if (inbox.traffic().expiring) table_.set_sweep(session, 0);
  session.inbox.reset();
  return cost;
}

/// Erases the session, and returns roughly the number of records erased. Requires: the will has
/// been published or cancelled.
std::size_t StateMachine::end_session(Work& work, Session& session, mqtt::Drop reason) {
  std::size_t cost = 1;
  if (session.inbox != nullptr) cost += end_inbox(work, session, reason);
  if (SKALD_GUARD(presence::Guard::kStateEnds)) clear_state(work, session);
  uncount_session(session);
  work.erase(session_key(session.key()));
  if (!unsettled_.contains(session.key())) forgotten_.emplace_back(session.key());
  table_.remove(session);
  return cost;
}

void StateMachine::run(Work& work, const Tick& tick) {
  queues_.tick(work.context.stamp_us / 1000);
  std::size_t left = std::clamp<std::size_t>(tick.limit, 1, kMaxTick);
  // Small steps, because all ranges of a store may sweep at once, and do so without a pause.
  sweep_messages(work, (left + 3) / 4);
  erase_remains(work, left);
  left -= std::min(left, sweep_ended_epochs(work, left));
  while (left > 0 && has_numbers(work) && outbox_.size() < kMaxOutbox) {
    Session* session = table_.first_due(work.context.stamp_us);
    if (session == nullptr) break;
    left -= std::min(left, settle(work, *session));
  }
  receipts_.erase_due(work.applied.writes, work.context.stamp_us / 1000, left + 1);
  step_queues(work, [this](queue::Step& step) { streams_.tick(step); });
}

void StateMachine::run(Work& work, const EndEpoch& end) {
  queues_.end_epoch(end.epoch);
  const LivenessEpoch first{end.epoch.node, EpochNumber{0}};
  for (auto at = table_.epochs().lower_bound(first);
       at != table_.epochs().end() && at->first <= end.epoch; ++at) {
    unsigned byte = 0;
    while (byte <= 255) {
      const Session* session = table_.first_of(at->first, static_cast<std::uint8_t>(byte));
      if (session == nullptr) break;
      const std::uint8_t found = hash_byte(session->hash);
      if (ended_.try_emplace({at->first, found}, work.context.stamp_us).second) {
        work.put(ended_epoch_key(found, at->first), ended_epoch_value(work.context.stamp_us));
      }
      byte = found + 1U;
    }
  }
}

void StateMachine::detach_ended(Work& work, Session& session, std::uint64_t ended_us) {
  if (session.inbox != nullptr) session.inbox->routed_after = 0;
  session.has_fenced = true;  // dist may end the epoch later
  detach(work, session,
         {.why = Detach::Why::broken, .stamp_us = ended_us, .sent_up_to = std::nullopt});
}

/// Processes the session's overdue deadlines that no Tick has handled yet, so that the current
/// operation sees an up-to-date session. Otherwise a client could resume an expired session or
/// cancel an overdue will, and a connection of an ended epoch would still appear online.
void StateMachine::catch_up(Work& work, Found& found) {
  if (found.session == nullptr) return;
  if (found.session->online()) {
    if (ended_.empty()) return;
    const auto ended = ended_.find({found.session->epoch->epoch, hash_byte(found.hash)});
    if (ended == ended_.end()) return;
    detach_ended(work, *found.session, ended->second);
  } else {
    if (!SessionTable::is_due(*found.session, work.context.stamp_us)) return;
    settle(work, *found.session);
  }
  found.session = table_.find(found.hash, found.key);
}

/// Detaches the sessions whose connections belong to ended liveness epochs. Takes at most `limit`
/// steps, about one per session, and returns the number taken.
std::size_t StateMachine::sweep_ended_epochs(Work& work, std::size_t limit) {
  std::size_t cost = 0;
  while (!ended_.empty() && cost < limit && has_numbers(work) && outbox_.size() < kMaxOutbox) {
    const auto& [which, ended_us] = *ended_.begin();
    const auto& [epoch, byte] = which;
    Session* session = table_.first_of(epoch, byte);
    if (session == nullptr || hash_byte(session->hash) != byte) {
      work.erase(ended_epoch_key(byte, epoch));
      ended_.erase(ended_.begin());
    } else {
      detach_ended(work, *session, ended_us);
    }
    ++cost;
  }
  return cost;
}

}  // namespace skald::inbox
