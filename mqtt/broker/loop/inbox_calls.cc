#include "mqtt/broker/loop/inbox_calls.h"

#include "mqtt/state/inbox/keys.h"

namespace skald::broker {

namespace {

/// The throttle runs on cluster time, which is `time_scale` times slower than real time, so divide
/// the timeout by that.
inbox::InsertThrottle::Options throttle_options(const Node& node) {
  return {.loops = node.loops,
          .wait_us = std::uint64_t{1000} * node.options.mqtt.receiver_timeout_ms() /
                     node.options.cluster.time_scale};
}

/// Identifies the connection for which the operation is sent. 0 for one of publishers, which are
/// counted as they publish.
std::uint64_t sender_of(const inbox::Name& name, const inbox::Operation& operation) {
  const auto* call = std::get_if<inbox::QueueCall>(&operation);
  if (call == nullptr)
    return std::holds_alternative<inbox::Probe>(operation) ? 0 : inbox::name_hash(name);
  const auto* settle = std::get_if<queue::Settle>(&call->operation);
  return settle == nullptr ? 0 : settle->consumer.number;
}

}  // namespace

InboxCalls::InboxCalls(LoopState& loop)
    : loop_(loop),
      client_({loop.node.epoch, loop.index}, loop.transit_memory, throttle_options(loop.node)) {
  for (const auto& range : loop.node.inbox_ranges) {
    client_.learn(range);
  }
}

void InboxCalls::submit_under(std::uint64_t token, inbox::Operation&& operation) {
  const inbox::Name& name = *inbox::name_of(operation);
  loop_.commits.count(sender_of(name, operation));
  client_.submit(name, std::move(operation), token);
  loop_.commits.add(client_.take_gathered());
}

std::uint64_t InboxCalls::wait_for(Wait&& wait) { return waits_.add(std::move(wait)); }

InboxCalls::Wait InboxCalls::take(std::uint64_t token) {
  Wait wait = std::move(waits_.at(token));
  waits_.erase(token);
  return wait;
}

void InboxCalls::on_replies(const Replies& replies) {
  for (const auto& [id, reply] : replies) client_.on_reply(id, reply);
}

std::vector<inbox::Completion> InboxCalls::send() {
  inbox::Client::Out out = client_.take(loop_.commits.holds(), loop_.commits.senders());
  if (!out.unlogged.empty()) loop_.ready.inbox.emplace_back(PassOn{std::move(out.unlogged)});
  if (!out.requests.empty()) loop_.ready.inbox.emplace_back(std::move(out.requests));
  return std::move(out.completions);
}

void InboxCalls::tick_throttle(std::uint64_t now_us) {
  client_.tick(now_us);
  if (client_.throttle().waiting() > 0) watch_throttle();
}

}  // namespace skald::broker
