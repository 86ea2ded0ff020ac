// Operations on a persistent session's subscriptions, and on its incoming QoS 2 publishes that
// await a PUBREL.
#include <utility>

#include "mqtt/access/tenant/cost.h"
#include "mqtt/protocol/topic/streams.h"
#include "mqtt/state/inbox/state_machine.h"

namespace skald::inbox {

namespace {

/// True if retained messages must be sent for this subscription, [MQTT-3.3.1-9] to [MQTT-3.3.1-11].
/// Also true if it replaces a subscription that was still waiting for its retained messages.
bool owes_feed(const Subscribe& subscribe, const Subscription* replaced) {
  if (topic::is_shared(subscribe.filter) || topic::is_stream(subscribe.filter)) return false;
  if (replaced != nullptr && replaced->feed_owed) return true;
  const auto handling = subscribe.options.retain_handling;
  return handling == codec::RetainHandling::send ||
         (handling == codec::RetainHandling::send_if_new && replaced == nullptr);
}

}  // namespace

void StateMachine::run(Work& work, const Subscribe& subscribe) {
  const Found found = find_owned(subscribe.name, subscribe.incarnation);
  if (found.result != Result::done) return refuse(work, found.result);
  if (subscribe.filter.empty() || subscribe.filter.size() > kMaxNameBytes || !has_numbers(work)) {
    return refuse(work, Result::invalid);
  }
  Inbox& inbox = *found.session->inbox;
  const auto present = inbox.subscriptions.find(subscribe.filter);
  const bool is_new = !present;
  // A position has kept the place of its subscription.
  Positions* const positions = inbox.traffic().positions.get();
  const bool needs_place = is_new && !has_position(inbox, subscribe.filter);
  const std::size_t places = inbox.subscriptions.size() + (positions ? positions->unsubscribed : 0);
  if (needs_place && places >= inbox.quota->max_subscriptions) return refuse(work, Result::full);
  if (needs_place && !subscribe.may_add) return refuse(work, Result::over_total);
  const Subscription subscription{.options = subscribe.options,
                                  .id = subscribe.id,
                                  .incarnation = next_number(work),
                                  .feed_owed = owes_feed(subscribe, is_new ? nullptr : &*present)};
  work.put(subscription_key(found.key, subscribe.filter),
           subscription_value(subscription, work.context.level));
  inbox.subscriptions.put(subscribe.filter, subscription);
  if (inbox.idle.is_cut_off) {
    inbox.idle.is_cut_off = false;
    note_progress(work, inbox);
    put_session(work, *found.session);
  }
  // No Detach follows an operator's change of an offline session.
  if (!found.session->online() && std::exchange(inbox.routed_after, 0) != 0)
    put_session(work, *found.session);
  if (is_new) {
    needs_place ? ++inbox.usage->subscriptions : --positions->unsubscribed;
    inbox.usage->record_bytes += subscribe.filter.size();
    inbox.usage->key_bytes += tenant::key_bytes(found.key);
    if (topic::is_shared(subscribe.filter)) ++inbox.usage->shared;
  }
  work.applied.reply.results.push_back({.operation = work.operation,
                                        .result = Result::done,
                                        .replaced = !is_new,
                                        .incarnation = subscription.incarnation,
                                        .previous = {}});
}

void StateMachine::run(Work& work, const Unsubscribe& unsubscribe) {
  const Found found = find_filter(unsubscribe.name, unsubscribe.incarnation, unsubscribe.filter);
  if (found.result != Result::done) return refuse(work, found.result);
  Inbox& inbox = *found.session->inbox;
  const auto present = inbox.subscriptions.find(unsubscribe.filter);
  if (!present) return refuse(work, Result::absent);
  if (topic::is_shared(unsubscribe.filter)) {
    if (!has_numbers(work)) return refuse(work, Result::invalid);
    const Incarnation incarnation = present->incarnation;
    const std::uint64_t id = next_number(work);
    add_intent(work, found.key, id,
               RemoveRoutes{id, unsubscribe.name, {{unsubscribe.filter, incarnation}}});
    work.list(Result::done).incarnation = incarnation;
  }
  erase_subscription(work, *found.session, unsubscribe.filter);
}

void StateMachine::erase_subscription(Work& work, Session& session, const std::string& filter) {
  Inbox& inbox = *session.inbox;
  inbox.subscriptions.erase(filter);
  has_position(inbox, filter) ? ++inbox.traffic().positions->unsubscribed
                              : --inbox.usage->subscriptions;
  inbox.usage->record_bytes -= filter.size();
  inbox.usage->key_bytes -= tenant::key_bytes(session.key());
  if (topic::is_shared(filter)) --inbox.usage->shared;
  work.erase(subscription_key(session.key(), filter));
}

void StateMachine::run(Work& work, const Fed& fed) {
  const Found found = find_owned(fed.name, fed.incarnation);
  if (found.result != Result::done) return refuse(work, found.result);
  auto& subscriptions = found.session->inbox->subscriptions;
  auto subscription = subscriptions.find(fed.filter);
  if (!subscription || !subscription->feed_owed || subscription->incarnation != fed.route) {
    return;
  }
  subscription->feed_owed = false;
  subscriptions.put(fed.filter, *subscription);
  work.put(subscription_key(found.key, fed.filter),
           subscription_value(*subscription, work.context.level));
}

/// A second Accept for the same packet id comes from a resent PUBLISH, and is ignored.
void StateMachine::run(Work& work, const Accept& accept) {
  const Found found = find_owned(accept.name, accept.incarnation);
  if (found.result != Result::done) return refuse(work, found.result);
  if (accept.packet_id == 0) return refuse(work, Result::invalid);
  const Accepted accepted{
      .packet_id = accept.packet_id, .sequence = accept.sequence, .handed_out = false};
  if (!found.session->inbox->edit_traffic().accepted.emplace(accept.packet_id, accepted).second)
    return;
  work.put(accepted_key(found.key, accept.packet_id), accepted_value(accepted, work.context.level));
}

void StateMachine::run(Work& work, const HandedOut& handed_out) {
  const Found found = find_since(handed_out.name, handed_out.incarnation);
  if (found.result != Result::done) return refuse(work, found.result);
  auto& all = found.session->inbox->edit_traffic().accepted;
  const auto accepted = all.find(handed_out.packet_id);
  if (accepted == all.end() || accepted->second.handed_out) return;
  if (accepted->second.sequence != handed_out.sequence) return;
  accepted->second.handed_out = true;
  work.put(accepted_key(found.key, handed_out.packet_id),
           accepted_value(accepted->second, work.context.level));
}

void StateMachine::run(Work& work, const Release& release) {
  const Found found = find_owned(release.name, release.incarnation);
  if (found.result != Result::done) return refuse(work, found.result);
  if (found.session->inbox->edit_traffic().accepted.erase(release.packet_id) == 0) return;
  work.erase(accepted_key(found.key, release.packet_id));
}

}  // namespace skald::inbox
