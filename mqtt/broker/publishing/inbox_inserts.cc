#include "mqtt/broker/publishing/inbox_inserts.h"

#include <algorithm>
#include <iterator>

#include "mqtt/broker/loop/guards.h"
#include "mqtt/broker/loop/overdue.h"

namespace skald::broker {

using codec::ReasonCode;
using trace::What;

namespace {

std::vector<inbox::Insert::Target> targets_of(const dispatch::InboxDelivery& delivery) {
  std::vector<inbox::Insert::Target> targets;
  delivery.for_each([&](const dispatch::InboxTarget& one) {
    inbox::Insert::Target& target = targets.emplace_back();
    target.name.tenant = delivery.publication->tenant();
    target.name.client_id = one.client_id;
    target.route = one.route;
    target.qos = one.qos;
    target.retain = one.retain;
    target.subscription_ids.assign(one.subscription_ids.begin(), one.subscription_ids.end());
    target.shared_group = delivery.matches().shared_group;
  });
  return targets;
}

/// A share that is further away than the session's own limit is left out of the command.
queue::Share share_for(const Grant& grant, const session::Limits& limits) {
  const queue::Share share = grant.session_share();
  const std::uint64_t most = limits.max_queued_bytes;
  return share.exceeds(most, most / tenant::kSessionMessage.disk) ? queue::Share{} : share;
}

void count_if_full(LoopState& loop, const inbox::Completion::Failure& failure) {
  if (failure.result != inbox::Result::full) return;
  loop.stats.dropped(mqtt::Drop::inbox_full, failure.target.name.tenant,
                     failure.target.name.client_id, failure.target.qos,
                     "the queue of its session is full: max_queued_messages, max_queued_bytes, or "
                     "a limit of its tenant");
  loop.workspace.most_affected.add(failure.target.name.tenant, failure.target.name.client_id);
}

}  // namespace

// -- to the inboxes

void InboxInserts::send(const Outgoing& outgoing) {
  send_rest();  // earlier QoS 0 messages must go first
  std::vector<dispatch::InboxDelivery>& inserts = loop_.dispatch.inserts();
  if (inserts.empty()) return;
  SKALD_ASSERT(inserts.size() == 1);
  const Publish& publish = outgoing.publish;
  const std::string_view tenant = publish.publication.tenant;
  const dist::InboxMatches& to = inserts.front().matches();
  if (publish.grant.drops() && publish.publication.info.qos != codec::QoS::at_most_once) {
    loop_.drop(mqtt::Drop::inbox_full, publish.publication, "persistent sessions",
               StorageAccounts::kUsedUp,
               to.is_fleet() ? loop_.node.fleet.above : to.inboxes.size());
    return inserts.clear();
  }
  const session::Limits& limits = parts_.limits.of(tenant);
  const queue::Share share = share_for(publish.grant, limits);
  Message message{std::move(inserts.front()),
                  outgoing.id,
                  {.once = publish.once,
                   .done_below = publish.done_below,
                   .share = share,
                   .cap = cap_of(limits),
                   .queue = {std::min<std::uint64_t>(limits.max_queued_messages, share.messages),
                             std::min(limits.max_queued_bytes, share.bytes)}}};
  inserts.clear();
  message.options.has_room = publish.grant.sessions_fit;
  if (message.delivery.matches().is_fleet())
    return begin_fleet(std::move(message), outgoing.publisher);
  if (!fleets_.empty() && put_behind_fleet(message)) return;
  // If the insert is delayed because connected subscribers are behind
  // (mqtt/state/inbox/insert_throttle.h), stop reading its publisher, too.
  if (parts_.inbox.is_held(insert(message)) && outgoing.publisher != nullptr)
    parts_.open.pause_publisher(outgoing.id, *outgoing.publisher,
                                dispatch::PauseReason::inbox_behind);
}

void InboxInserts::send_rest() {
  if (!loop_.dispatch.has_unlogged()) return;
  for (const dispatch::InboxDelivery& delivery : loop_.dispatch.take_unlogged()) {
    if (fleets_.empty() || !put_behind_fleet({delivery})) pass(delivery);
  }
}

void InboxInserts::pass(const dispatch::InboxDelivery& delivery) {
  if (loop_.is_traced()) [[unlikely]]
    trace_targets(delivery, false);
  for (inbox::Insert::Target& target : targets_of(delivery)) {
    if (!parts_.inbox.pass(delivery.publication, std::move(target)))
      drop_unlogged(*delivery.publication);
  }
}

void InboxInserts::drop_unlogged(const mqtt::Publication& publication) {
  loop_.stats.dropped(mqtt::Drop::qos0_slow, publication.tenant(), "persistent sessions",
                      codec::QoS::at_most_once, "too many messages are on their way to them");
  loop_.tell_tracer(What::dropped, publication.tenant(), publication, {},
                    "QoS 0, and the inbox store is overloaded");
}

/// The number of the insert's targets that the tenant's limits allow.
std::size_t InboxInserts::within_limits(const Message& message, std::size_t earlier,
                                        InsertWait& wait) {
  const mqtt::Publication& publication = *message.delivery.publication;
  if (message.options.has_room) {
    const std::size_t allowed =
        parts_.stored_limits.empty()
            ? wait.targets
            : parts_.stored_limits.spend_on_sessions(publication, wait.targets, earlier, wait.over);
    if (!message.is_slice ||
        loop_.accounts.reserve_slice(publication.tenant(), allowed * publication.size_bytes(),
                                     wait.room))
      return allowed;
  }
  wait.over =
      refusal_by(config::TenantKey::total_persistent_session_space_bytes, publication.tenant());
  return 0;
}

/// Submits the message to its inboxes, and returns the token that identifies the answer. If the
/// message is sent in slices, `earlier` is the number of inboxes in the previous slices.
std::uint64_t InboxInserts::insert(const Message& message, std::size_t earlier) {
  const dispatch::InboxDelivery& insert = message.delivery;
  std::vector<inbox::Insert::Target> targets = targets_of(insert);
  InsertWait wait{.targets = targets.size()};
  if (SKALD_GUARD(Guard::kAckStored)) parts_.open.await(wait.publish = message.publish);
  const auto room = static_cast<std::ptrdiff_t>(within_limits(message, earlier, wait));
  const std::uint64_t token = parts_.inbox.wait_for(std::move(wait));
  deadlines_.emplace_back(loop_.now_ms + kTimeoutMs, token);
  if (loop_.is_traced()) [[unlikely]] {
    trace_targets(insert, true);
    traced_[token] = insert.publication;
  }
  inbox::Client::Options options = message.options;
  options.owns_token = room >= std::ssize(targets);
  if (!options.owns_token) {
    std::vector<inbox::Insert::Target> over(std::make_move_iterator(targets.begin() + room),
                                            std::make_move_iterator(targets.end()));
    targets.erase(targets.begin() + room, targets.end());
    inbox::Client::Options without_room = options;
    without_room.has_room = false;
    for (const inbox::Insert::Target& target : over) {
      loop_.tell_tracer(What::refused, target.name.tenant, *insert.publication,
                        target.name.client_id, "the queues of the tenant are full");
    }
    parts_.inbox.insert(insert.publication, without_room, std::move(over), token);
  }
  if (!targets.empty()) {
    parts_.inbox.insert(insert.publication, options, std::move(targets), token);
  }
  if (parts_.inbox.is_held(token)) parts_.inbox.watch_throttle();
  return token;
}

// -- answers from the inboxes

void InboxInserts::completed(const InsertWait& wait, const inbox::Completion& completion) {
  if (std::erase(in_flight_, completion.token) > 0) parts_.inbox.watch_throttle();
  if (!traced_.empty()) [[unlikely]]
    trace_failures(completion);
  ReasonCode reason = ReasonCode::success;
  for (const inbox::Completion::Failure& failure : completion.failures) {
    if (failure.result == inbox::Result::fenced) reason = kEpochEnded;
    if (failure.result == inbox::Result::full && reason != kEpochEnded &&
        completion.failures.size() == wait.targets)
      reason = kDropped;
    if (failure.result == inbox::Result::no_inbox) ++loop_.stats.totals().stale_routes;
    count_if_full(loop_, failure);
  }
  if (wait.publish == 0) return;
  if (reason != kDropped) return parts_.open.answered(wait.publish, {reason});
  const std::string holder = session_holder(completion.failures.front().target.name.client_id);
  parts_.open.answered(
      wait.publish,
      {kDropped, wait.over ? wait.over : refusal_by("limit or share of queued messages", holder)});
}

/// Refuses publishes whose inbox has not answered in time, so that no publisher waits for ever. The
/// publisher may retry.
void InboxInserts::tick() {
  tick_fleets();
  while (!deadlines_.empty() && is_overdue(loop_, deadlines_.front().first)) {
    const std::uint64_t token = deadlines_.front().second;
    deadlines_.pop_front();
    InsertWait* wait = parts_.inbox.waiting<InsertWait>(token);
    if (wait == nullptr || wait->publish == 0) continue;
    if (parts_.inbox.is_held(token)) {  // the timeout starts only once the insert is sent
      deadlines_.emplace_back(loop_.now_ms + kTimeoutMs, token);
      continue;
    }
    if (!parts_.open.give_up(wait->publish, kHolder)) continue;
    // Unlink the InsertWait from the publish, but keep it, because the answer may still come. Do
    // not use `wait` here: give_up() may have invalidated that pointer.
    parts_.inbox.waiting<InsertWait>(token)->publish = 0;
    if (!traced_.empty()) trace_given_up(token);
  }
}

// -- tracing

void InboxInserts::trace_targets(const dispatch::InboxDelivery& delivery, bool logged) {
  constexpr std::size_t kTold = 1000;  // limit on traced targets; more would overflow the trace
  const mqtt::Publication& publication = *delivery.publication;
  std::size_t targets = 0;
  delivery.for_each([&](const dispatch::InboxTarget& target) {
    if (++targets > kTold) return;
    const char* const words =
        logged ? "for its session" : "QoS 0: lost unless the client is connected";
    loop_.tell_tracer(logged ? What::queued : What::passed_on, publication.tenant(), publication,
                      target.client_id, words);
  });
}

void InboxInserts::trace_failures(const inbox::Completion& completion) {
  const auto found = traced_.find(completion.token);
  if (found == traced_.end()) return;
  const mqtt::PublicationRef publication = std::move(found->second);
  traced_.erase(found);
  for (const inbox::Completion::Failure& failure : completion.failures) {
    const bool is_full = failure.result == inbox::Result::full;
    const bool is_dropped = is_full || failure.result == inbox::Result::no_inbox;
    const char* const words =
        is_full ? "its queue has no room"
        : is_dropped
            ? "its session has ended"
            : "this node has lost contact with its cluster; an earlier try may have queued it";
    loop_.tell_tracer(is_dropped ? What::dropped : What::refused, publication->tenant(),
                      *publication, failure.target.name.client_id, words);
  }
}

void InboxInserts::trace_given_up(std::uint64_t token) {
  const auto found = traced_.find(token);
  if (found == traced_.end()) return;
  loop_.tell_tracer(What::refused, found->second->tenant(), *found->second, {},
                    "the receiving sessions do not answer: their ranges may have no leader");
}

}  // namespace skald::broker
