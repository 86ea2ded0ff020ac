// Intents: tasks that must be carried out in other ranges, such as publishing a will. Each is
// stored until it is confirmed as done.
#include <utility>

#include "config/base/release.h"
#include "mqtt/state/inbox/state_machine.h"
#include "mqtt/state/presence_guards.h"

namespace skald::inbox {

void StateMachine::add_intent(Work& work, std::string_view prefix, std::uint64_t id,
                              Effect effect) {
  work.put(intent_key(prefix, id), intent_value(effect, work.context.level));
  work.applied.effects.emplace_back(range::EffectScope::outbox, effect);
  keep_intent(id, prefix, std::move(effect));
}

void StateMachine::keep_intent(std::uint64_t id, std::string_view prefix, Effect effect) {
  ++unsettled_[std::string(prefix)].intents;
  outbox_.emplace(id, Intent{.prefix = std::string(prefix), .effect = std::move(effect)});
}

void StateMachine::close_intent(Work& work, std::uint64_t id) {
  const auto intent = outbox_.find(id);
  std::string prefix = std::move(intent->second.prefix);
  outbox_.erase(intent);
  const auto open = unsettled_.find(prefix);
  if (--open->second.intents > 0) return;
  const std::optional<Owner> sent_away = open->second.sent_away;
  unsettled_.erase(open);
  if (sent_away) settle_sent_away(work, prefix, *sent_away);
  const Session* session = table_.find(name_hash(name_of(prefix)), prefix);
  if (session == nullptr) forgotten_.push_back(std::move(prefix));
  if (session == nullptr || !session->online()) return;
  work.applied.effects.emplace_back(range::EffectScope::leader_only,
                                    Settled{*table_.owner_of(*session)});
}

void StateMachine::settle_sent_away(Work& work, std::string_view prefix, const Owner& owner) {
  if (const auto open = unsettled_.find(prefix); open != unsettled_.end()) {
    open->second.sent_away = owner;
  } else {
    work.applied.effects.emplace_back(range::EffectScope::leader_only, Settled{owner});
  }
}

/// Records an intent to publish the session's will. The session counts as the will's publisher, so
/// that the will is ordered after all the client's publishes and can be deduplicated. Requires: the
/// session has a will.
void StateMachine::publish_will(Work& work, Session& session) {
  const mqtt::Publication& will = *session.will;
  const std::uint64_t id = next_number(work);
  Name name = name_of(session.key());
  mqtt::PublicationInfo info = will.info();
  info.publisher = mqtt::persistent_publisher(name.tenant, name.client_id, session.birth);
  // The upper bits of `id` hold the same time as stamp_ms. may_be_will() relies on this to
  // recognise a will.
  info.sequence = id;
  info.stamp_ms = work.context.stamp_us / 1000;
  if (info.expiry_ms != 0) info.expiry_ms += info.stamp_ms;
  ++usage_of(name.tenant)->wills;
  PublishWill intent{.intent = id,
                     .name = std::move(name),
                     .user = std::string(session.user()),
                     .publication = mqtt::Publication::make(info, will.tenant(), will.topic(),
                                                            will.properties(), will.payload()),
                     .generation = session.generation};
  if (allows(work.context.level, Feature::will_due_time)) {
    // A will has no due time if its session is taken by force, or was detached at a lower level.
    intent.due_ms = will.info().stamp_ms != 0 ? will.info().stamp_ms : info.stamp_ms;
    intent.node_died = !session.online() && session.reason == EndReason::node_down;
  }
  add_intent(work, session.key(), id, std::move(intent));
}

void StateMachine::run(Work& work, const OutboxDone& done) {
  for (const std::uint64_t number : done.events) {
    const auto event = events_.find(number);
    if (event == events_.end()) continue;
    work.erase(event_key(event->second.prefix, number));
    forget_event(event);
  }
  for (const std::uint64_t id : done.intents) {
    if (const auto eviction = evictions_.find(id); eviction != evictions_.end()) {
      work.erase(intent_key(eviction->second.prefix, id));
      evictions_.erase(eviction);
      continue;
    }
    const auto found = outbox_.find(id);
    if (found == outbox_.end()) continue;
    work.erase(intent_key(found->second.prefix, id));
    close_intent(work, id);
  }
}

std::vector<Evict> StateMachine::evictions() const {
  std::vector<Evict> open;
  open.reserve(evictions_.size());
  for (const auto& [id, eviction] : evictions_) open.push_back(eviction.evict);
  return open;
}

/// Stores and emits the order to close the session's old connection. Unlike other intents, it does
/// not delay the new connection's CONNACK, because the old connection's node may be unreachable.
void StateMachine::evict(Work& work, const Session& session, const Evict& evict) {
  work.put(intent_key(session.key(), evict.intent), intent_value(evict, work.context.level));
  work.applied.effects.emplace_back(range::EffectScope::leader_only, evict);
  evictions_[evict.intent] = {std::string(session.key()), evict};
}

StateMachine::Effects StateMachine::leader_started(std::uint64_t, std::uint64_t) {
  Effects effects;
  effects.reserve(outbox_.size());
  for (const auto& [id, intent] : outbox_) {
    effects.emplace_back(range::EffectScope::outbox, intent.effect);
  }
  if (!SKALD_GUARD(presence::Guard::kEventsRepeated)) return effects;
  for (const auto& [number, event] : events_) {
    effects.emplace_back(range::EffectScope::outbox,
                         *read_intent(number, event.prefix, event.value));
  }
  return effects;
}

}  // namespace skald::inbox
