// Applies the steps of bulk deletions (mqtt/node/stores/cleanup.h), and lowered limits of session
// expiry.
#include <algorithm>

#include "mqtt/state/cleanup_guards.h"
#include "mqtt/state/inbox/codec.h"
#include "mqtt/state/inbox/state_machine.h"
#include "mqtt/state/queue/names.h"

namespace skald::inbox {
namespace {

// The bounds of one step.
constexpr std::size_t kCleanVisits = 5000;
constexpr std::size_t kCleanWrites = 500;
constexpr std::size_t kCleanQueues = 16;
/// With more pending intents and presence events, the range asks for a pause between steps.
constexpr std::size_t kCleanBacklog = 2000;

/// When the client of an offline session left; absent if the session's record does not tell.
std::optional<std::uint64_t> left_us_of(const Session& session) {
  if (session.reason != EndReason::unknown) return session.left_ms * 1000;
  if (session.inbox == nullptr || session.inbox->end_due_us == 0) return std::nullopt;
  return session.inbox->end_due_us - session.expiry_s * std::uint64_t{1'000'000};
}

bool is_selected(const Selection& wanted, const Session& session, std::uint64_t now_us) {
  const Name name = name_of(session.key());
  if (name.tenant != wanted.tenant) return false;
  const bool is_own = name.client_id.starts_with(kOwnClientIds);
  if (wanted.cause == Selection::Cause::tenant_deleted) return !is_own || !session.online();
  if (is_own || (session.online() && session.inbox == nullptr)) return false;
  if (!name.client_id.starts_with(wanted.prefix)) return false;
  if (!wanted.user.empty() && session.user() != wanted.user) return false;
  if (!wanted.offline_s || !SKALD_GUARD(cleanup::Guard::kOfflineTested)) return true;
  return !session.online() &&
         left_us_of(session).value_or(now_us) + *wanted.offline_s * std::uint64_t{1'000'000} <=
             now_us;
}

bool may_delete(const Clean& clean, Incarnation birth) {
  return birth >> kIncarnationBits < clean.born_before_us ||
         !SKALD_GUARD(cleanup::Guard::kPurgeFenced);
}

}  // namespace

void StateMachine::run(Work& work, const Clean& clean) {
  Cleaned done{.stamp_us = work.context.stamp_us, .after = clean.after};
  if (outbox_.size() < kMaxOutbox) {
    done.at_end = clean.of_queues
                      ? clean_queues(work, clean, done) && clean_streams(work, clean, done) &&
                            clean_receipts(work, clean, done)
                      : clean_sessions(work, clean, done);
  }
  done.is_busy = outbox_.size() + events_.size() > kCleanBacklog;
  done.is_unsettled = done.at_end && has_intents(clean.selection.tenant);
  work.list(Result::done).answer = encode_cleaned(done, work.context.level);
}

/// Returns true at the end of the range.
bool StateMachine::clean_sessions(Work& work, const Clean& clean, Cleaned& done) {
  const SessionSet& all = table_.sessions();
  const auto next = [&] {
    return all.upper_bound(SessionOrder::Probe{done.after.hash, done.after.key});
  };
  auto at = next();
  for (std::size_t left = kCleanVisits; at != all.end(); --left) {
    if (left == 0 || work.applied.writes.size() >= kCleanWrites || !has_numbers(work)) return false;
    Session& session = *(at++)->session;
    done.after.hash = session.hash;
    done.after.key = session.key();
    if (!is_selected(clean.selection, session, work.context.stamp_us)) continue;
    ++done.found;
    if (session.inbox != nullptr) done.messages += session.inbox->traffic().messages.size();
    // Loops close a deleted tenant's connections. Wait for the Detach, which follows the client's
    // last publishes.
    if (session.online() && clean.selection.cause == Selection::Cause::tenant_deleted) continue;
    if (!may_delete(clean, session.birth)) continue;
    if (clean.selection.cause != Selection::Cause::ended) session.will = {};
    discard(work, session);
    at = next();
  }
  return true;
}

/// Ends the session as a clean start does that takes it by force.
void StateMachine::discard(Work& work, Session& session) {
  const std::optional<Owner> owner = table_.owner_of(session);
  if (owner && SKALD_GUARD(cleanup::Guard::kEndedEvicted))
    evict(work, session, {.owner = *owner, .to = *owner, .intent = next_number(work)});
  swept_.bytes += sizeof(Session) + session.key().size();
  if (session.inbox != nullptr) swept_.bytes += session.inbox->traffic().counted_bytes;
  session.drained = false;  // the client has not returned, so its will is due
  Attach by_operator;
  by_operator.take_from_others = true;
  leave_behind(work, session, by_operator, /*resumes=*/false);
}

/// Returns true at the end of the range.
bool StateMachine::clean_queues(Work& work, const Clean& clean, Cleaned& done) {
  if (clean.after.hash != 0) return true;
  std::vector<const queue::Queue*> chosen;
  std::size_t left = kCleanVisits;
  const auto goes_on = [&] { return left > 0 && chosen.size() < kCleanQueues; };
  queues_.visit(clean.after.key, [&](const std::string& tenant, const queue::Queue& one) {
    --left;
    done.after.key = one.prefix();
    if (tenant != clean.selection.tenant) return goes_on();
    ++done.found;
    done.messages += one.backlog().waiting();
    if (may_delete(clean, one.header().birth)) chosen.push_back(&one);
    return goes_on();
  });
  step_queues(work, [&](queue::Step& step) {
    for (const queue::Queue* one : chosen) {
      const std::string inbox = queue::inbox_of(one->id());
      const queue::Machine::Address address{one->prefix(), clean.selection.tenant, inbox};
      const std::uint64_t bytes_before = one->backlog().segments().bytes();
      queues_.apply(step, address, queue::Purge{});
      swept_.bytes += bytes_before - one->backlog().segments().bytes();
      if (clean.selection.cause == Selection::Cause::tenant_deleted)
        queues_.apply(step, address, queue::Undeclare{});
    }
  });
  return goes_on();
}

/// Returns true at the end of the range. The other partitions follow their partition 0.
bool StateMachine::clean_streams(Work& work, const Clean& clean, Cleaned& done) {
  if (done.after.hash == 2) return true;
  if (done.after.hash == 0) done.after = {.hash = 1};
  std::vector<std::string> chosen;
  std::size_t left = kCleanVisits;
  const auto goes_on = [&] { return left > 0 && chosen.size() < kCleanQueues; };
  streams_.visit(done.after.key, [&](const std::string& tenant, const stream::Partition& one) {
    --left;
    done.after.key = one.prefix();
    if (tenant != clean.selection.tenant) return goes_on();
    done.messages += one.messages();
    if (one.index() != 0) return goes_on();
    ++done.found;
    if (may_delete(clean, one.declaration().birth)) chosen.push_back(one.prefix());
    return goes_on();
  });
  const bool deletes = clean.selection.cause == Selection::Cause::tenant_deleted;
  for (const std::string& prefix : chosen) {
    call_stream(work, {prefix, clean.selection.tenant, name_of(prefix).client_id},
                deletes ? stream::Operation(stream::Delete{}) : stream::Purge{});
  }
  if (deletes && goes_on()) streams_.write_off(clean.selection.tenant);
  return goes_on();
}

/// Returns true at the end of the range.
bool StateMachine::clean_receipts(Work& work, const Clean& clean, Cleaned& done) {
  if (done.after.hash == 1) done.after = {.hash = 2};
  return receipts_.erase_of(work.applied.writes, clean.selection.tenant,
                            clean.born_before_us / 1000, done.after.key, kCleanVisits);
}

bool StateMachine::has_intents(const std::string& tenant) const {
  if (usages_.get(tenant).presence_bytes > 0) return true;
  std::string first = inbox_prefix({tenant, {}});
  for (unsigned byte = 0; byte <= 255; ++byte) {
    first[0] = static_cast<char>(byte);
    const auto at = unsettled_.lower_bound(first);
    if (at != unsettled_.end() && name_of(at->first).tenant == tenant) return true;
  }
  return false;
}

void StateMachine::run(Work& work, const Erase& erase) {
  const Found found = find(erase.name);
  if (found.result != Result::done) return refuse(work, found.result);
  if (!has_numbers(work)) return refuse(work, Result::invalid);
  if (const auto* blank = std::get_if<queue::Blank>(&erase.what)) {
    return step_queues(work, [&](queue::Step& step) {
      queues_.blank(step, found.key, *blank);
      streams_.blank(step, found.key, *blank);
    });
  }
  if (const auto* receipt = std::get_if<Erase::OfReceipt>(&erase.what))
    return receipts_.erase_one(work.applied.writes, found.key, receipt->number);
  if (found.session == nullptr) return;
  Session& session = *found.session;
  if (const auto* message = std::get_if<Erase::OfMessage>(&erase.what))
    return erase_queued(work, session, *message);
  const auto* const whole = std::get_if<Erase::OfSession>(&erase.what);
  if (whole != nullptr ? whole->birth != session.birth
                       : std::get<Erase::OfWill>(erase.what).incarnation != session.incarnation)
    return;
  session.will = {};
  session.will_delay_s = 0;
  if (whole != nullptr || (!session.online() && session.inbox == nullptr))
    return discard(work, session);
  if (!session.online()) table_.set_deadlines(session, 0, session.inbox->end_due_us);
  put_session(work, session);
}

/// A client that was sent a message of QoS 2 keeps its packet id until PUBREL, and would take the
/// next message with that id for a repeat [MQTT-4.3.3-10]. So that flow must go on to its end.
void StateMachine::erase_queued(Work& work, Session& session, const Erase::OfMessage& message) {
  if (session.birth != message.birth || session.inbox == nullptr) return;
  const Traffic& traffic = session.inbox->traffic();
  if (!traffic.messages.contains(message.seq) || (message.is_qos2 && session.online())) return;
  // After a crash, all messages count as sent. But no two open ones have the same id.
  const Seq oldest = std::min(traffic.messages.begin()->first,
                              traffic.received.empty() ? message.seq : *traffic.received.begin());
  const bool may_have_it = may_be_sent(session, message.seq);
  drops_.add(session.inbox->usage.tenant(), mqtt::Drop::purged);
  drop_message(work, session, message.seq,
               may_have_it ? Receipt::Outcome::in_doubt : Receipt::Outcome::cancelled);
  if (!message.is_qos2 || !may_have_it || message.seq - oldest >= UINT16_MAX) return;
  session.inbox->edit_traffic().received.insert(message.seq);
  work.put(received_key(session.key(), message.seq), received_value());
}

void StateMachine::run(Work& work, const LimitExpiry& limit) {
  Session* session = find(limit.name).session;
  if (session == nullptr || session->inbox == nullptr || session->online() ||
      (session->expiry_s <= limit.expiry_s && !session->inbox->idle.is_overdue))
    return;
  const std::uint64_t end_us = left_us_of(*session).value_or(work.context.stamp_us) +
                               limit.expiry_s * std::uint64_t{1'000'000};
  session->expiry_s = limit.expiry_s;
  if (session->inbox->idle.is_overdue) {
    session->inbox->idle.asks_for_expiry = true;
    table_.set_deadlines(*session, session->will_due_us, 0);
  }
  // The will is due with the end of the session, except after a drain; see detach().
  const std::uint64_t will_us =
      session->drained ? session->will_due_us : std::min(session->will_due_us, end_us);
  table_.set_deadlines(*session, will_us, end_us);
  put_session(work, *session);
}

}  // namespace skald::inbox
