// Applies the Attach operation, which decides which connection gets a session and ends the previous
// connection's hold on it.
#include <utility>

#include "config/base/assert.h"
#include "config/base/release.h"
#include "mqtt/state/inbox/guards.h"
#include "mqtt/state/inbox/state_machine.h"
#include "mqtt/state/presence_guards.h"

namespace skald::inbox {
namespace {

/// The rights of an Attach over an existing session.
struct Claim {
  bool is_foreign;
  bool doubts_mount;  ///< the session does not know its mount point
  bool resumes;
};

Claim claim_of(const Session& session, const Attach& attach, std::uint32_t level) {
  const bool is_adopted = attach.adopts == session.incarnation;
  const bool same_user =
      session.user() == attach.user && (session.generation == attach.generation || is_adopted);
  // A session that has ended is held while its will is pending. Otherwise another user could
  // trigger a will that the client would have cancelled by returning.
  const bool is_held = session.online() || SKALD_GUARD(Guard::kOfflineHeld);
  const bool may_take = attach.take_from_others || attach.take_from == session.incarnation;
  // A session with expiry 0 ends with its current connection, so it cannot be resumed.
  const bool has_ended = session.online() && session.expiry_s == 0;
  const bool goes_on = session.inbox != nullptr && !attach.clean_start && !has_ended;
  const std::uint64_t mount = goes_on ? session.inbox->mount : 0;
  const bool doubts_mount = goes_on && mount == 0 && attach.mount % 2 == 1 && !is_adopted &&
                            allows(level, Feature::owners);
  const bool is_moved =
      doubts_mount || (mount != 0 && mount != (attach.mount != 0 ? attach.mount : kNoMount));
  return {.is_foreign = !may_take && (same_user ? is_moved : is_held),
          .doubts_mount = doubts_mount,
          .resumes = goes_on && same_user && !is_moved};
}

}  // namespace

// Among other checks, the connection must belong to the same liveness epoch as the command channel
// that carried the Attach. The range rejects the channels of ended epochs, and an Attach sent
// through another epoch's channel would bypass that protection.
bool StateMachine::is_valid(const Work& work, const Attach& attach) {
  const LivenessEpoch epoch = attach.owner.epoch;
  const LivenessEpoch channel = work.context.channel.epoch;
  if (!epoch.node || !epoch.number) return false;
  if (channel != LivenessEpoch{} && channel != epoch) return false;
  if (attach.will && !attach.will->publication) return false;
  return attach.user.size() <= kMaxNameBytes;
}

void StateMachine::run(Work& work, const Attach& attach) {
  Found found = find(attach.name);
  if (found.result != Result::done) return refuse(work, found.result);
  if (!is_valid(work, attach) || !has_numbers(work)) return refuse(work, Result::invalid);

  catch_up(work, found);
  bool resumes = false;
  bool replaces = false;
  std::optional<Owner> previous;
  Incarnation floor = 0;
  SubscriptionSet kept;
  if (const Session* session = found.session; session != nullptr) {
    if (attach.not_after != 0 && session->incarnation > attach.not_after) {
      work.list(Result::late).incarnation = session->incarnation;
      return;
    }
    const Claim claim = claim_of(*session, attach, work.context.level);
    if (claim.is_foreign) return refuse_foreign(work, *session, claim.doubts_mount);
    resumes = claim.resumes;
    replaces = session->inbox != nullptr;
  }
  const bool takes_place = found.session != nullptr && table_.owner_of(*found.session);
  if (!attach.may_connect && !takes_place) return refuse(work, Result::no_place);
  if (attach.expiry_s > 0 && !replaces && !attach.may_begin) {
    return refuse(work, Result::over_total);
  }
  if (Session* session = found.session; session != nullptr) {
    previous = table_.owner_of(*session);
    if (previous == attach.owner) previous.reset();
    if (previous && attach.yields) return ask_to_leave(work, *session, attach, resumes);
    // Presence events identify a connection by the time stamp of the command that attached it. So
    // refuse a second Attach of the session in the same command, which would get the same stamp.
    if (attach.presence && session->incarnation >> kIncarnationBits == work.context.stamp_us) {
      work.list(Result::late).incarnation = session->incarnation;
      return;
    }
    floor = session->incarnation;
    // `end` only empties the session of a bridge. The subscriptions keep their records and routes.
    if (replaces && !resumes && attach.expiry_s > 0 &&
        attach.name.client_id.starts_with(kOwnClientIds) &&
        allows(work.context.level, Feature::bridge_emptied))
      std::swap(kept, session->inbox->subscriptions);
    leave_behind(work, *session, attach, resumes);
  }
  if (!resumes) {
    found.session = &table_.add(found.hash, found.key, attach.user);
    const UsageRef usage = usage_of(attach.name.tenant);
    ++usage->sessions;
    if (attach.expiry_s > 0) {
      found.session->inbox = std::make_unique<Inbox>(usage);
      found.session->inbox->mount = attach.mount;
      found.session->inbox->subscriptions = std::move(kept);
      found.session->inbox->last = found.session->inbox->floor =
          last_of_remains(found.hash, found.key);
      ++usage->persistent;
    }
  }
  take(work, *found.session, attach, resumes, previous);
  SKALD_ASSERT(found.session->incarnation > floor);
}

/// Asks the session's current connection to close, instead of taking the session by force. That
/// connection can then still process a pending DISCONNECT, and its will message is published after
/// its last publishes.
void StateMachine::ask_to_leave(Work& work, Session& session, const Attach& attach, bool resumes) {
  const Owner owner = *table_.owner_of(session);
  // Store the reason for the "disconnected" presence event now. The old connection cannot supply
  // it, because it is not told whether its session is resumed or discarded.
  if (session.origin) {
    session.reason = resumes ? EndReason::takenover : EndReason::discarded;
    put_session(work, session);
  }
  work.applied.effects.emplace_back(range::EffectScope::leader_only,
                                    Evict{.owner = owner, .to = attach.owner});
  work.applied.reply.results.push_back(
      {.operation = work.operation, .result = Result::occupied, .previous = owner});
}

/// Refuses an Attach before it has changed anything. The result names the session's owner, so that
/// the caller can retry, and resume or replace the session.
void StateMachine::refuse_foreign(Work& work, const Session& session, bool doubts_mount) {
  work.applied.reply.results.push_back({.operation = work.operation,
                                        .result = Result::foreign,
                                        .session_present = doubts_mount,
                                        .incarnation = session.incarnation,
                                        .previous = std::nullopt,
                                        .user = std::string(session.user()),
                                        .generation = session.generation});
}

/// Cleans up after the previous connection. Handles its will according to [MQTT-3.1.4-3] and MQTT
/// 5.0 3.1.3.2.2, and ends the session unless it is resumed.
void StateMachine::leave_behind(Work& work, Session& session, const Attach& attach, bool resumes) {
  const bool was_online = session.online();
  const bool is_client = session.user() == attach.user;
  // Publish the old connection's will, except in two cases:
  // * The will has a delay, and the client has resumed the session in time.
  // * The client was disconnected by a node drain, and has reconnected as the same user.
  const bool is_canceled =
      (resumes && session.will_delay_s > 0) || (!was_online && session.drained && is_client);
  if (session.will && !is_canceled) publish_will(work, session);
  session.will = {};
  if (was_online) {
    --usage_of(session)->online;
    if (session.inbox != nullptr) session.inbox->routed_after = 0;
    session.has_fenced = true;
    session.reason = resumes ? EndReason::takenover : EndReason::discarded;
    if (SKALD_GUARD(presence::Guard::kForcedTold)) tell_disconnected(work, session, resumes, {});
  }
  table_.set_owner(session, std::nullopt);
  table_.set_deadlines(session, 0, 0);
  const bool is_replaced = !is_client && !attach.take_from_others && session.inbox != nullptr;
  if (is_replaced && lost_.size() < kToldLost) {
    lost_.push_back({attach.name, session.expiry_s, session.inbox->traffic().messages.size(),
                     std::string(session.user()), attach.user});
  }
  // Assume that all queued messages were sent, as far as the mark allows, because the earlier
  // connection can no longer report which ones were.
  if (resumes) return was_online ? count_as_sent(work, session, session.inbox->last) : void();
  if (was_online && session.inbox != nullptr) session.inbox->sent_up_to = session.inbox->last;
  end_session(work, session, is_replaced ? mqtt::Drop::session_replaced : mqtt::Drop::ended);
}

void StateMachine::take(Work& work, Session& session, const Attach& attach, bool resumes,
                        const std::optional<Owner>& previous) {
  session.incarnation = next_number(work);
  if (!resumes) session.birth = session.incarnation;
  session.expiry_s = attach.expiry_s;
  if (allows(work.context.level, Feature::owners)) session.generation = attach.generation;
  session.drained = false;
  session.will = attach.will ? attach.will->publication : mqtt::PublicationRef();
  session.will_delay_s = attach.will ? attach.will->delay_s : 0;
  const bool is_anew = session.inbox != nullptr && begin_anew(*session.inbox);
  if (Inbox* const inbox = session.inbox.get()) {
    inbox->quota = &*quotas_.insert(attach.quota).first;
    if (attach.adopts != 0 && attach.mount % 2 == 1) inbox->mount = attach.mount;
    if (inbox->routed_after == 0) inbox->routed_after = session.incarnation;
    inbox->idle.asks_for_expiry = attach.asks_for_expiry;
    if (inbox->traffic().messages.empty() || inbox->idle.since_min == 0)
      note_progress(work, *inbox);
  }
  std::string mark;
  if (Inbox* inbox = session.inbox.get(); inbox != nullptr && attach.reach != 0) {
    mark = raise_mark(work, session, attach.reach);
  } else if (inbox != nullptr && inbox->mark) {  // its node has not heard of level 5 yet
    count_as_sent(work, session, std::exchange(inbox->sent_up_to, *std::exchange(inbox->mark, {})));
  }
  table_.set_owner(session, attach.owner);
  if (resumes) hide_expired(work, session);
  ++usage_of(attach.name.tenant)->online;
  tell_connected(work, session, attach);
  put_session(work, session, /*is_new=*/!resumes);
  if (previous) {
    // The incarnation can serve as the intent id, because both come from next_number().
    const std::uint64_t id = session.incarnation;
    evict(work, session, {.owner = *previous, .to = attach.owner, .intent = id});
  }
  work.applied.reply.results.push_back({.operation = work.operation,
                                        .result = Result::done,
                                        .session_present = resumes,
                                        .replaced = is_anew,
                                        .incarnation = session.incarnation,
                                        .birth = session.birth,
                                        .previous = previous,
                                        .unsettled = unsettled_.contains(session.key()),
                                        .answer = std::move(mark)});
}

void StateMachine::run(Work& work, const SetQuota& set) {
  const Found found = find_owned(set.name, set.incarnation);
  if (found.result != Result::done) return refuse(work, found.result);
  found.session->inbox->quota = &*quotas_.insert(set.quota).first;
  put_session(work, *found.session);
}

void StateMachine::run(Work& work, const Detach& detach_it) {
  const Found found = find(detach_it.name);
  if (found.result != Result::done) return refuse(work, found.result);
  Session* session = found.session;
  if (session == nullptr || session->incarnation != detach_it.incarnation)
    return refuse(work, Result::fenced);
  const bool amends = session->drained && detach_it.why != Detach::Why::drain &&
                      allows(work.context.level, Feature::late_disconnect);
  if (!session->online() && !amends) return refuse(work, Result::fenced);
  if (!has_numbers(work)) return refuse(work, Result::invalid);
  if (!session->online()) {  // the client's DISCONNECT has crossed that of its node
    const std::uint64_t end_us = session->inbox != nullptr ? session->inbox->end_due_us : 0;
    const std::uint64_t delay_s = session->inbox != nullptr ? session->will_delay_s : 0;
    session->drained = false;
    if (detach_it.why == Detach::Why::clean) session->will = {};
    const std::uint64_t will_us =
        std::min(work.context.stamp_us + delay_s * 1'000'000, end_us != 0 ? end_us : UINT64_MAX);
    table_.set_deadlines(*session, session->will ? will_us : 0, end_us);
    return void(settle(work, *session));
  }
  if (detach_it.expiry_s) session->expiry_s = *detach_it.expiry_s;
  const bool is_discarded = session->origin && detach_it.reason == EndReason::takenover &&
                            session->reason == EndReason::discarded;
  const Owner owner = *table_.owner_of(*session);
  detach(work, *session,
         {.why = detach_it.why,
          .stamp_us = work.context.stamp_us,
          .sent_up_to = detach_it.sent_up_to,
          .reason = is_discarded ? EndReason::discarded : detach_it.reason,
          .details = detach_it.details,
          .closed_ms = detach_it.closed_ms});
  if (detach_it.reason == EndReason::server_shutting_down && detach_it.why != Detach::Why::drain)
    settle_sent_away(work, found.key, owner);
}

}  // namespace skald::inbox
