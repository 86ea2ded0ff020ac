#include "mqtt/broker/publishing/presence_events.h"

#include "mqtt/broker/sessions/presence_messages.h"
#include "mqtt/state/presence_guards.h"

namespace skald::broker {

namespace {

bool may_publish_events(const LeaseBarrier& lease) {
  return lease.may_act() || !SKALD_GUARD(presence::Guard::kEventLeased);
}

}  // namespace

/// The first event after a pause is published at once. Later ones wait for the next tick, so that
/// they are committed in batches.
void PresenceEvents::add(RangeId range, const inbox::PresenceEvent& event) {
  if (waiting_.empty() && open_.empty() && may_publish_events(lease_)) return publish(range, event);
  waiting_.try_emplace({event.number, range}, event);
}

void PresenceEvents::publish(RangeId range, const inbox::PresenceEvent& event) {
  Open& open = open_[event.name.tenant].emplace_back(Open{range, event.number});
  if (!SKALD_GUARD(presence::Guard::kEventAwaited))
    loop_.ready.inbox.emplace_back(IntentsDone{range, {}, {event.number}});
  const PresenceMessages messages = messages_of(event, loop_.node.shared.wall_time());
  for (const mqtt::PublicationRef* message : {&messages.event, &messages.state}) {
    if (!*message) continue;
    ++open.publishes;
    ingress_.submit({.publication = mqtt::PublicationView::of(*message),
                     .origin = Origin::presence,
                     .completion = [&open](const PublishOutcome&) { --open.publishes; },
                     .once = SKALD_GUARD(presence::Guard::kEventOnce),
                     .done_below = (*message)->info().sequence},
                    nullptr);
  }
  if (loop_.dispatch.has_batches()) loop_.send_batches(nullptr);
}

/// Events are reported as done strictly in order, because a new range leader publishes all
/// unfinished events again. If a "disconnected" were done before its "connected", only the
/// "connected" would be repeated. A new subscriber would then believe that the client is online.
void PresenceEvents::tick() {
  if (!waiting_.empty() && may_publish_events(lease_)) {
    for (const auto& [key, event] : std::exchange(waiting_, {})) publish(key.second, event);
  }
  std::map<RangeId, std::vector<std::uint64_t>> done;
  for (auto& [tenant, line] : open_) {
    for (; !line.empty() && line.front().publishes == 0; line.pop_front())
      done[line.front().range].push_back(line.front().number);
  }
  std::erase_if(open_, [](const auto& one) { return one.second.empty(); });
  for (auto& [range, numbers] : done)
    loop_.ready.inbox.emplace_back(IntentsDone{range, {}, std::move(numbers)});
}

}  // namespace skald::broker
