#include "mqtt/broker/assembly/input_router.h"

#include <variant>
#include <vector>

#include "mqtt/broker/loop/guards.h"

namespace skald::broker {

using session::Session;

void InputRouter::on_inbox_replies(const Replies& replies) {
  parts_.inbox.on_replies(replies);
  send_requests();
  parts_.nodes.settle();
}

void InputRouter::on_inbox_batch(const InboxBatch& inbox_batch) {
  parts_.idle_mode.end();
  for (const range::Descriptor& range : inbox_batch.ranges) parts_.inbox.learn(range);
  // Without a lease, sessions may have moved to other nodes while these deliveries were under way.
  // So each connection must fetch its messages, which the inbox refuses to a former owner's node.
  const bool may_be_late = !loop_.node.shared.leases().may_act();
  for (const inbox::Deliver& one : inbox_batch.deliveries) {
    if (may_be_late && one.seq != 0) {
      parts_.sessions.heard_of({one.owner, one.incarnation, one.seq});
    } else {
      parts_.sessions.deliver(one);
      loop_.limit_unwritten();
    }
  }
  for (const inbox::Waiting& one : inbox_batch.waiting) parts_.sessions.heard_of(one);
  for (const inbox::Evict& one : inbox_batch.evictions) parts_.attachments.evict(one);
  for (const inbox::Settled& one : inbox_batch.settled)
    parts_.attachments.settled(one.owner.session);
  for (const queue::Claims& claims : inbox_batch.claims) parts_.consumers.hear(claims);
  for (const queue::Transfer& one : inbox_batch.transfers) parts_.intents.transfer(one);
  // Their queue offers those again that it still has.
  for (const std::string& tenant : inbox_batch.recalled) parts_.due.recall(tenant);
  for (const auto& [range, one] : inbox_batch.reroutes) parts_.intents.reroute(range, one);
  for (const auto& [range, one] : inbox_batch.resignations) parts_.intents.resign(range, one);
  for (const auto& [range, one] : inbox_batch.streams) parts_.streams.spread(range, one);
  for (const auto& [name, one] : inbox_batch.unweighed) parts_.streams.weigh(name, one);
  for (const inbox::StreamAnswer& one : inbox_batch.fetched) parts_.fetches.hear(one);
  for (const inbox::Name& name : inbox_batch.swept)
    loop_.tell_tracer(trace::What::dropped, name.tenant, {}, name.client_id,
                      "queued messages have expired");
  loop_.ready.other_records.append_range(inbox_batch.records);
  for (const auto& [range, will] : inbox_batch.wills) {
    if (!parts_.lease.hold(range, will)) parts_.wills.publish(range, will);
  }
  for (const auto& [range, event] : inbox_batch.events) parts_.presence.add(range, event);
}

/// Discards the fetched messages if the cluster may have declared this node dead (ended its
/// liveness epoch). The inbox assumes that a dead node sends nothing more. It would send the same
/// messages to the client's next connection without DUP [MQTT-3.3.1-1].
void InputRouter::on_fetched(const MessagesFetched& fetched) {
  if (!fetched.failed && !loop_.node.shared.leases().is_alive() &&
      SKALD_GUARD(Guard::kEndedReadsNothing)) {
    return on_fetched({.session = fetched.session, .messages = {}, .failed = true});
  }
  Session* session = loop_.dispatch.find(fetched.session);
  if (session == nullptr || !session->persistent()) return;
  Connection& connection = Connection::of(*session);
  if (connection.persistent->asks_why_stalled)
    return parts_.stalled.on_fetched(connection, fetched);
  parts_.sessions.on_fetched(connection, fetched);
}

void InputRouter::send_requests() {
  for (;;) {
    parts_.appends.send_rest();
    parts_.nodes.flush();
    if (!loop_.commits.holds()) loop_.send_route_requests();
    const std::vector<inbox::Completion> answered = parts_.inbox.send();
    if (answered.empty()) return;
    for (const inbox::Completion& completion : answered) {
      const InboxCalls::Wait wait = parts_.inbox.take(completion.token);
      std::visit([&](const auto& one) { requester(one).completed(one, completion); }, wait);
    }
  }
}

void InputRouter::on_frame(const wire::LoopFrame& frame) {
  parts_.idle_mode.end();
  if (!parts_.lease.hold(frame)) hear(frame);
}

void InputRouter::hear(const wire::LoopFrame& frame) {
  if (const auto* batch = std::get_if<wire::DeliveryBatch>(&frame)) {
    parts_.nodes.on_batch(*batch);
  } else if (const auto* ack = std::get_if<wire::DeliveryAck>(&frame)) {
    parts_.nodes.on_ack(*ack);
  } else {
    parts_.remote_holds.on_list(std::get<wire::HeldList>(frame));
  }
}

void InputRouter::release_held() {
  for (const wire::LoopFrame& frame : parts_.lease.take_frames()) hear(frame);
  for (const auto& [key, will] : parts_.lease.take_wills()) parts_.wills.publish(key.second, will);
}

}  // namespace skald::broker
