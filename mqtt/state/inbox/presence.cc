// Records presence events. Each event is written by the same command that attaches or detaches the
// connection.
#include <utility>

#include "config/base/assert.h"
#include "mqtt/state/inbox/state_machine.h"

namespace skald::inbox {

/// Emits the "connected" event, unless the tenant's pending events have reached kMaxPresenceBytes.
/// In that case the later "disconnected" event is skipped as well, so that events stay paired. The
/// client's retained presence state is then cleared, because it would be stale.
void StateMachine::tell_connected(Work& work, Session& session, const Attach& attach) {
  if (!attach.presence) return clear_state(work, session);
  const UsageRef usage = usage_of(attach.name.tenant);
  if (usage->presence_bytes >= kMaxPresenceBytes) {
    ++usage->presence_dropped;
    return clear_state(work, session);
  }
  if (!attach.presence->keeps_state) clear_state(work, session);
  session.origin = std::make_unique<std::string>(attach.presence->origin);
  session.has_state = attach.presence->keeps_state;
  add_event(work, session,
            {.kind = PresenceEvent::Kind::connected,
             .state = session.has_state ? PresenceEvent::State::set : PresenceEvent::State::none,
             .origin = *session.origin,
             .details = attach.presence->details});
}

void StateMachine::tell_disconnected(Work& work, Session& session, bool lasts,
                                     std::string_view details) {
  if (!session.origin) return;
  PresenceEvent event{.kind = PresenceEvent::Kind::disconnected,
                      .reason = session.reason,
                      .origin = std::move(*session.origin),
                      .details = std::string(details)};
  if (session.has_state)
    event.state = lasts ? PresenceEvent::State::set : PresenceEvent::State::clear;
  session.has_state = session.has_state && lasts;
  session.origin.reset();
  add_event(work, session, std::move(event));
}

void StateMachine::clear_state(Work& work, Session& session) {
  if (!session.has_state) return;
  session.has_state = false;
  add_event(work, session, {.state = PresenceEvent::State::clear});
}

void StateMachine::add_event(Work& work, const Session& session, PresenceEvent event) {
  SKALD_ASSERT(work.events < (1U << kIncarnationBits));
  const std::uint64_t number = (work.context.stamp_us << kIncarnationBits) + work.events++;
  event.number = number;
  event.name = name_of(session.key());
  event.connected_us = session.incarnation >> kIncarnationBits;
  event.user = session.user();
  const UsageRef usage = usage_of(event.name.tenant);
  std::string value = intent_value(
      work.applied.effects.emplace_back(range::EffectScope::outbox, std::move(event)).second,
      work.context.level);
  keep_event(number, {std::string(session.key()), value, usage});
  work.put(event_key(session.key(), number), std::move(value));
}

void StateMachine::keep_event(std::uint64_t number, OpenEvent event) {
  event.usage->presence_bytes += event.bytes();
  events_.emplace_hint(events_.end(), number, std::move(event));
}

StateMachine::OpenEvents::iterator StateMachine::forget_event(OpenEvents::iterator at) {
  at->second.usage->presence_bytes -= at->second.bytes();
  return events_.erase(at);
}

}  // namespace skald::inbox
