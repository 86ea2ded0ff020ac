// What becomes of sessions whose clients do not come back (docs/guides/room.md). They have no cap
// by default, so they must not stop their publishers for ever.
//
// * One that has acknowledged nothing for a day while messages waited is *forgotten*. At its share
//   it is *cut off*: it loses its subscriptions, and keeps its messages. Unless its client
//   subscribes again, Session Present 0 tells it so once those are drained.
// * One that reaches kUsualExpiryS with messages is *overdue*. It ends when those are gone, when it
//   is cut off, or when its tenant is full.
//
// Only a node knows the shares, so the range's leader proposes CutOff and EndIdle.
#include <utility>
#include <vector>

#include "config/base/release.h"
#include "mqtt/protocol/topic/streams.h"
#include "mqtt/protocol/topic/topic.h"
#include "mqtt/state/inbox/state_machine.h"

namespace skald::inbox {
namespace {

constexpr std::uint64_t kMinuteMs = 60'000;
/// Idleness::since_min moves only by at least this much, so that it seldom costs a write.
constexpr std::uint32_t kProgressStepMin = 10;
/// An overdue session is looked at again after this time.
constexpr std::uint64_t kSpareUs = 86'400'000'000;

std::uint32_t minute_of(const range::ApplyContext& context) {
  return static_cast<std::uint32_t>(context.stamp_us / 1000 / kMinuteMs);
}

using State = StateMachine::Backlog::State;

bool is_drained(const Traffic& traffic) {
  return traffic.messages.empty() && traffic.received.empty() && traffic.accepted.empty();
}

/// Its end could take the messages of a group with it, or its position in a stream.
bool reads_elsewhere(const Inbox& inbox) { return inbox.subscriptions.size() > 0; }

State state_of(const Session& session, mqtt::TimeMs now_ms) {
  const Traffic& traffic = session.inbox->traffic();
  const Idleness& idle = session.inbox->idle;
  if (idle.is_cut_off) {
    const bool awaits_client = reads_elsewhere(*session.inbox) && !session.online();
    return is_drained(traffic) && !awaits_client ? State::drained : State::cut_off;
  }
  if (traffic.messages.empty() || name_of(session.key()).client_id.starts_with(kOwnClientIds))
    return State::wanted;
  // A session that was last written below level 5 only knows when its client left.
  const mqtt::TimeMs left_ms =
      session.online() || session.reason == EndReason::unknown ? now_ms : session.left_ms;
  const mqtt::TimeMs since_ms = idle.since_min != 0 ? idle.since_min * kMinuteMs : left_ms;
  return since_ms + queue::kForgottenMs <= now_ms ? State::forgotten : State::wanted;
}

/// Its group's messages end with the last member, so they count as the session's own.
bool is_in_group(const Inbox& inbox) {
  bool is_member = false;
  inbox.subscriptions.for_each([&is_member](std::string_view filter, const Subscription&) {
    is_member |= topic::is_shared(filter) && !filter.starts_with(topic::kQueue);
  });
  return is_member;
}

}  // namespace

void StateMachine::note_large(std::string_view prefix) {
  if (!large_.contains(prefix)) large_.emplace(prefix);
}

void StateMachine::find_large() {
  for (const SessionEntry& entry : table_.sessions()) {
    const Inbox* inbox = entry.session->inbox.get();
    if (inbox == nullptr) continue;
    if (inbox->idle.is_cut_off ||
        queue::is_large(inbox->traffic().counted_bytes, inbox->traffic().counted_messages))
      note_large(entry.session->key());
  }
  queues_.visit({}, [this](const std::string&, const queue::Queue& queue) {
    note_large(queue.prefix());
    return true;
  });
}

std::optional<StateMachine::Backlog> StateMachine::backlog(std::string_view prefix,
                                                           mqtt::TimeMs now_ms) const {
  Backlog found;
  tenant::Amount each;
  const queue::Queue* group = queues_.find(prefix);
  const Session* session = table_.find(name_hash(name_of(prefix)), prefix);
  if (group != nullptr && !group->header().route.declared) {
    const queue::Header& header = group->header();
    found.messages = group->backlog().segments().present();
    found.bytes = group->backlog().segments().bytes();
    if (group->is_forgotten(now_ms)) found.state = State::forgotten;
    if (header.is_cut_off) found.state = State::cut_off;
    found.cut_off_ms = header.wanted_ms;
    each = tenant::kQueueMessage;
  } else if (session != nullptr && session->inbox != nullptr) {
    found.messages = session->inbox->traffic().counted_messages;
    found.bytes = session->inbox->traffic().counted_bytes;
    found.state = state_of(*session, now_ms);
    found.cut_off_ms = session->inbox->idle.since_min * kMinuteMs;
    each = tenant::kSessionMessage;
  } else {
    return std::nullopt;
  }
  if (found.state < State::cut_off && !queue::is_large(found.bytes, found.messages))
    return std::nullopt;
  found.cost = tenant::kDiskByte * found.bytes + each * found.messages;
  return found;
}

bool StateMachine::note_progress(const Work& work, Inbox& inbox) {
  const std::uint32_t minute = minute_of(work.context);
  if (minute < inbox.idle.since_min + kProgressStepMin || inbox.idle.is_cut_off ||
      !allows(work.context.level, Feature::kept_backlogs))
    return false;
  inbox.idle.since_min = minute;
  return true;
}

/// True if the offline session, whose expiry is due, stays for another day.
bool StateMachine::spare(const Work& work, Session& session) {
  Inbox& inbox = *session.inbox;
  if (!allows(work.context.level, Feature::kept_backlogs) || session.expiry_s != kUsualExpiryS ||
      inbox.idle.asks_for_expiry || inbox.idle.is_cut_off ||
      (inbox.traffic().messages.empty() && !is_in_group(inbox)))
    return false;
  inbox.idle.is_overdue = true;
  table_.set_deadlines(session, session.will_due_us, work.context.stamp_us + kSpareUs);
  return true;
}

/// True if the session was cut off and is drained, so that the connection which attaches now gets
/// Session Present 0.
bool StateMachine::begin_anew(Inbox& inbox) {
  return is_drained(inbox.traffic()) && std::exchange(inbox.idle.is_cut_off, false);
}

/// Groups and streams keep their own messages, so the subscriptions to those stay.
void StateMachine::run(Work& work, const CutOff& cut_off) {
  const Found found = find(cut_off.name);
  Session* const session = found.session;
  if (session == nullptr || session->inbox == nullptr || !has_numbers(work) ||
      state_of(*session, work.context.stamp_us / 1000) != State::forgotten)
    return;
  Inbox& inbox = *session->inbox;
  RemoveRoutes removal{next_number(work), cut_off.name, {}, /*leaves_tombstones=*/true};
  inbox.subscriptions.for_each([&removal](std::string_view filter, const Subscription& one) {
    if (!topic::is_shared(filter) && !topic::is_stream(filter))
      removal.routes.push_back({std::string(filter), one.incarnation});
  });
  for (const RemoveRoutes::Route& route : removal.routes)
    erase_subscription(work, *session, route.filter);
  if (const std::uint64_t id = removal.intent; !removal.routes.empty())
    add_intent(work, found.key, id, std::move(removal));
  inbox.idle.is_cut_off = true;
  inbox.idle.since_min = minute_of(work.context);
  put_session(work, *session);
  note_large(found.key);
  // A connection reads its subscriptions only once.
  if (const std::optional<Owner> owner = table_.owner_of(*session))
    evict(work, *session, {.owner = *owner, .to = *owner, .intent = next_number(work)});
}

void StateMachine::run(Work& work, const EndIdle& end) {
  Session* const session = find(end.name).session;
  if (session == nullptr || session->inbox == nullptr || !has_numbers(work)) return;
  if (session->inbox->idle.is_overdue) {
    ++session->inbox->usage->expired;
    if (lost_.size() < kToldLost)
      lost_.push_back({end.name, kUsualExpiryS, session->inbox->traffic().messages.size()});
  } else if (state_of(*session, work.context.stamp_us / 1000) != State::drained) {
    return;
  } else if (reads_elsewhere(*session->inbox)) {
    const Owner owner = *table_.owner_of(*session);
    return evict(work, *session, {.owner = owner, .to = owner, .intent = next_number(work)});
  }
  discard(work, *session);
}

}  // namespace skald::inbox
