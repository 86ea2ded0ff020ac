#include "mqtt/broker/publishing/publish_admission.h"

#include <algorithm>
#include <vector>

#include "mqtt/inbox/keys.h"
#include "mqtt/queue/cost.h"
#include "mqtt/tenant/budget_guards.h"
#include "mqtt/topic/delayed.h"

namespace skald::broker {

using tenant::Amount;
using tenant::Place;

namespace {

/// A full tenant's publish to more sessions than this is refused without asking them.
constexpr std::size_t kMostAsked = 256;

bool is_rule(const Connection* from) {
  return from != nullptr && from->identity()->kind == auth::ClientKind::rule;
}

}  // namespace

PublishAdmission::Verdict PublishAdmission::judge_new(Connection& from) {
  session::Session& session = from.session();
  const mqtt::PublicationView& publication = loop_.workspace.publication;
  if (session.persistent() && session.accepted_before()) {  // some receivers may have it already
    StorageAccounts::Account& account = loop_.accounts.of(publication.tenant);
    const tenant::Room& room = account.room(Place::inboxes);
    account.admitted_room = room.share + room.allowance;
    return Verdict::admit;
  }
  const Verdict verdict = from.refuses_rows ? refusal("an earlier row was refused")
                                            : judge(&from, publication, Verdict::wait);
  if (verdict == Verdict::refuse) refuse(from, publication, parts_.open.defer(session));
  return verdict;
}

PublishAdmission::Verdict PublishAdmission::judge_due(const mqtt::PublicationRef& message,
                                                      std::function<void(bool)> decided) {
  const Verdict verdict = judge(nullptr, mqtt::PublicationView::of(message), Verdict::wait);
  if (verdict <= Verdict::refuse) return verdict;
  Waiting& waiting = waiting_[++last_id_];
  waiting.publication = message;
  waiting.until_ms = loop_.now_ms + ReceiverKind::kTimeoutMs;
  waiting.step = verdict;
  waiting.decided = std::move(decided);
  ask(last_id_, nullptr);
  return verdict;
}

PublishAdmission::Receivers PublishAdmission::receivers_of(
    const Connection* from, const mqtt::PublicationView& publication) {
  if (publication.info.qos == codec::QoS::at_most_once) return {};
  if (from != nullptr && from->peer().queue) return {from->peer().queue.get(), {}};
  return loop_.dispatch.stored_receivers(publication.tenant, publication.topic);
}

/// Of a fleet, only the least size is known.
std::size_t PublishAdmission::sessions_in(const Receivers& to) const {
  if (to.inboxes == nullptr) return 0;
  return to.inboxes->is_fleet() ? loop_.node.fleet.above : to.inboxes->inboxes.size();
}

/// `done` is the earlier verdict that has just been carried out.
PublishAdmission::Verdict PublishAdmission::judge(const Connection* from,
                                                  const mqtt::PublicationView& publication,
                                                  Verdict done) {
  const Receivers to = receivers_of(from, publication);
  const bool retains = publication.info.retain && !publication.payload.empty();
  const bool is_stored = retains || to.inboxes != nullptr || !to.groups.empty();
  if (loop_.cannot_commit && (is_stored || (publication.info.qos == codec::QoS::exactly_once &&
                                            from != nullptr && from->session().persistent())))
    return refusal("the disk refuses writes");
  const bool clears = publication.info.retain && !retains;
  if (clears && !loop_.accounts.admits_request(publication.tenant, publication.size_bytes(),
                                               Place::everywhere, loop_.all_loops()))
    return Verdict::wait;
  if (!is_stored) return Verdict::admit;
  const Verdict transit = judge_transit(publication, to);
  return transit == Verdict::admit ? judge_room(from, publication, to, done) : transit;
}

PublishAdmission::Verdict PublishAdmission::judge_room(const Connection* from,
                                                       const mqtt::PublicationView& publication,
                                                       const Receivers& to, Verdict done) {
  const bool retains = publication.info.retain && !publication.payload.empty();
  const bool clears = publication.info.retain && !retains;
  StorageAccounts::Account& account = loop_.accounts.of(publication.tenant);
  const Place place = retains ? Place::everywhere : Place::inboxes;
  const tenant::Room& room = account.room(place);
  const std::size_t bytes = publication.size_bytes();
  const Amount kept = retains ? tenant::cost_of_retained(publication.topic, bytes) : Amount{};
  std::size_t sessions = sessions_in(to), queues = to.groups.size();
  const std::uint64_t written =
      (kept + StorageAccounts::cost_of_copies(bytes, sessions, queues)).disk;
  // A delayed message and the row of a rule make room in their own queue. If they needed room
  // first, a tenant that this queue has filled could never drain it.
  const bool is_row = is_rule(from), moves = from == nullptr || is_row;
  const bool exceeds_allowance =
      is_row && !StorageAccounts::on_all(StorageAccounts::cost_of_copies(bytes, sessions, queues),
                                         loop_.all_loops())
                     .fits(room.share + room.allowance);
  if (std::size_t& moved = queues > 0 ? queues : sessions; moves && moved > 0) --moved;
  Amount cost = kept + StorageAccounts::cost_of_copies(bytes, sessions, queues);
  if (publication.topic.starts_with(topic::kDelayed))
    cost += queue::kDelayedMessage - tenant::kQueueMessage;
  const std::uint64_t loops = loop_.all_loops();
  Amount needed = StorageAccounts::on_all(cost, loops);
  const bool is_full = !needed.fits(room.share);
  bool only_passes = is_row ? exceeds_allowance : is_full;
  if (is_full && publication.info.retain && !is_row) {
    // Only new topics are refused: a full tenant may change and clear its retained messages.
    const Amount freed = parts_.held.replaced_by(publication);
    if (retains && freed == Amount{}) return refusal(StorageAccounts::kUsedUp);
    // The whole cost counts as under way, because only the first of several publishes frees this.
    needed = StorageAccounts::on_all(cost - freed, loops);
    only_passes = retains || freed == Amount{};
  }
  if (is_full &&
      (!needed.fits(room.share + room.allowance) || !SKALD_GUARD(budget::Guard::kPassesThrough)))
    return refusal(StorageAccounts::kUsedUp);
  if (!(is_full ? account.allows(needed, place) : account.has_certain_room(needed, place, loops)) &&
      SKALD_GUARD(budget::Guard::kUnderWayCounts))
    return Verdict::wait;
  if (account.writes_too_fast(place)) return Verdict::wait;

  const tenant::Room& of_inboxes = account.room(Place::inboxes);
  const Amount shared =
      is_full || moves ? of_inboxes.share + of_inboxes.allowance : of_inboxes.share;
  const Verdict of_sessions =
      only_passes ? judge_sessions(publication.tenant, to, done) : Verdict::admit;
  if (of_sessions == Verdict::refuse) return of_sessions;
  const Verdict of_queues =
      judge_queues(from, publication, to, only_passes ? Amount{} : shared, done);
  if (of_queues == Verdict::refuse) return of_queues;
  if (const Verdict both = std::max(of_sessions, of_queues); both != Verdict::admit) return both;

  if (!parts_.limits.empty() && !clears &&
      !(parts_.limits.has_space(publication.tenant, bytes, sessions, queues) &&
        parts_.appends.spend_fan_out(publication, to.groups)))
    return refusal("a limit of the tenant on queued messages is reached");
  if (is_row) parts_.limits.note_rule(publication.info.publisher);
  account.admitted_room = shared;
  account.count_written(written, place, loops);
  loop_.accounts.admit(account, cost);
  return Verdict::admit;
}

/// Judges the memory that the copies need on their way (LoopState::transit_memory).
PublishAdmission::Verdict PublishAdmission::judge_transit(const mqtt::PublicationView& publication,
                                                          const Receivers& to) {
  if (to.inboxes != nullptr && to.inboxes->is_fleet() &&
      !parts_.inserts.has_room_for_fleet(publication.tenant))
    return refusal("too many of the tenant's messages to fleets wait");
  if (to.groups.size() <= 1) return Verdict::admit;
  const std::uint64_t copies = (to.groups.size() - 1) * publication.size_bytes();
  const std::uint64_t share = parts_.appends.transit_share(publication.tenant);
  if (copies > share) return refusal(QueueAppends::kTooManyCopies);
  return loop_.accounts.of(publication.tenant).under_way.disk + copies > share ? Verdict::wait
                                                                               : Verdict::admit;
}

/// For a full tenant: each session must be connected, and keep up.
PublishAdmission::Verdict PublishAdmission::judge_sessions(std::string_view tenant,
                                                           const Receivers& to, Verdict done) {
  if (to.inboxes == nullptr || done == Verdict::ask_all ||
      !SKALD_GUARD(budget::Guard::kAbsentRefuses))
    return Verdict::admit;
  if (to.inboxes->is_fleet() || sessions_in(to) > kMostAsked)
    return refusal(StorageAccounts::kUsedUp);
  for (const auto& one : to.inboxes->inboxes) {
    const inbox::Name name{std::string(tenant), std::string(one.inbox)};
    if (blocked_.contains(inbox::name_hash(name)) ||
        parts_.inbox.level_for(name) < queue::kShareLevel)
      return refusal(StorageAccounts::kUsedUp);
  }
  return Verdict::ask_all;
}

PublishAdmission::Verdict PublishAdmission::judge_queues(const Connection* from,
                                                         const mqtt::PublicationView& publication,
                                                         const Receivers& to, Amount room,
                                                         Verdict done) {
  Verdict verdict = Verdict::admit;
  for (const dispatch::SharedTarget& target : to.groups) {
    if (!target.group->queue) continue;
    if (from != nullptr &&
        parts_.appends.leaves_out(publication, &from->session(), *target.group->queue))
      continue;
    const std::optional<bool> fits =
        parts_.appends.has_room(publication, *target.group->queue, room, done != Verdict::wait);
    if (fits == false)
      return refusal(room == Amount{} ? StorageAccounts::kUsedUp : "a queue has no room");
    if (!fits) verdict = Verdict::ask_queues;
  }
  return verdict;
}

PublishAdmission::Verdict PublishAdmission::refusal(const char* why) {
  why_ = why;
  return Verdict::refuse;
}

/// A rule has many rows in flight. None may overtake this one, so it has to connect again.
void PublishAdmission::refuse(Connection& from, const mqtt::PublicationView& publication,
                              const ClientPublish& publish) {
  from.refuses_rows = is_rule(&from);
  ++loop_.stats.totals().refused_disk_full;
  loop_.stats.refused(EventKind::out_of_tenant_resource, publication.tenant, from, why_);
  loop_.tell_tracer(trace::What::refused, publication.tenant, publication,
                    from.session().client_id(), why_);
  parts_.open.settle(publish, codec::ReasonCode::quota_exceeded);
}

// -- publishes that wait

void PublishAdmission::postpone(Connection& from, Verdict verdict) {
  session::Session& session = from.session();
  mqtt::PublicationView& publication = loop_.workspace.publication;
  waiting_[++last_id_] = {
      publication.share(),
      parts_.open.defer(session),
      loop_.workspace.publish.packet_id,
      loop_.dispatch.back_pressure().pause(session, dispatch::PauseReason::room),
      loop_.now_ms + ReceiverKind::kTimeoutMs,
      verdict};
  publication.shared = {};
  ask(last_id_, &from);
}

/// Sends the questions that the last verdict calls for, if any.
void PublishAdmission::ask(std::uint64_t id, const Connection* from) {
  Waiting& waiting = waiting_.at(id);
  if (waiting.step == Verdict::wait) return;
  const auto publication = mqtt::PublicationView::of(waiting.publication);
  const Receivers to = receivers_of(from, publication);
  for (const dispatch::SharedTarget& target : to.groups) {
    if (!target.group->queue) continue;
    ++waiting.answers;
    parts_.appends.ask(publication, *target.group->queue, [this, id] { answered(id, true); });
  }
  if (waiting.step != Verdict::ask_all || to.inboxes == nullptr) return;
  for (const auto& one : to.inboxes->inboxes) {
    if (one.qos == codec::QoS::at_most_once) continue;
    ++waiting.answers;
    const inbox::Name name{std::string(publication.tenant), std::string(one.inbox)};
    const auto take = [this, id,
                       hash = inbox::name_hash(name)](const inbox::OperationResult& answer) {
      if (answer.result == inbox::Result::full) blocked_.insert(hash);
      answered(id, answer.result != inbox::Result::full);
    };
    parts_.inbox.submit(inbox::Probe{name}, QueueWait{take});
  }
}

void PublishAdmission::answered(std::uint64_t id, bool passes) {
  const auto found = waiting_.find(id);
  if (found == waiting_.end()) return;
  found->second.passes &= passes;
  if (--found->second.answers == 0) judge_again(id);
}

void PublishAdmission::judge_again(std::uint64_t id) {
  Waiting& waiting = waiting_.at(id);
  session::Session* session = loop_.dispatch.find(waiting.publish.session);
  if (session == nullptr && !waiting.decided)
    return parts_.open.settle(waiting_.extract(id).mapped().publish,
                              codec::ReasonCode::quota_exceeded);
  Connection* const from = waiting.decided ? nullptr : &Connection::of(*session);
  const auto publication = mqtt::PublicationView::of(waiting.publication);
  if (loop_.now_ms >= waiting.until_ms) {
    waiting.step = refusal("there was no room in time; a range may have no leader");
  } else if (waiting.answers > 0) {
    return;
  } else {
    waiting.step =
        waiting.passes ? judge(from, publication, waiting.step) : refusal(StorageAccounts::kUsedUp);
  }
  if (waiting.step > Verdict::refuse) return ask(id, from);
  Waiting done = std::move(waiting_.extract(id).mapped());
  if (from == nullptr) return done.decided(done.step == Verdict::admit);
  if (done.step == Verdict::refuse) return refuse(*from, publication, done.publish);
  StorageAccounts::release(
      std::exchange(done.publish.reservation, loop_.accounts.reserve_admitted()));
  parts_.held.resume(*from, done.publication, done.publish, done.packet_id);
}

void PublishAdmission::tick() {
  blocked_.clear();
  for (auto next = waiting_.begin(); next != waiting_.end();) judge_again(next++->first);
}

}  // namespace skald::broker
