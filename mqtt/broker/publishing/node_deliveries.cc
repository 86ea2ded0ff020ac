#include "mqtt/broker/publishing/node_deliveries.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "config/problems/kinds.h"
#include "kv/timing.h"
#include "mqtt/broker/connections/connection.h"
#include "mqtt/broker/loop/guards.h"

namespace skald::broker {

namespace {

constexpr std::uint64_t kPeriodMs = 2;

/// When this many bytes are in flight to a node, publishers to it must wait. A batch holds at most
/// about a quarter of this.
std::uint64_t crowded_bytes(const LoopState& loop) {
  return loop.node.options.mqtt.publisher_credit;
}

}  // namespace

NodeDeliveries::NodeDeliveries(LoopState& loop, OpenPublishes& open)
    : loop_(loop),
      open_(open),
      period_(1000 * std::min<std::uint64_t>(kPeriodMs, loop.node.options.store.commit_interval_ms),
              route::CommitInterval::Stage::leader),
      sender_(loop.node.epoch, loop.index, loop.transit_memory,
              {.crowded_bytes = crowded_bytes(loop),
               .batch_bytes = std::min<std::uint64_t>(crowded_bytes(loop) / 4, 256 << 10),
               .waits_for_qos0 = loop.node.options.mqtt.waits_for_qos0()}),
      receiver_(loop.node.epoch),
      unasked_bytes_(loop.node.loops) {}

void NodeDeliveries::send(const session::Session* publisher, codec::QoS qos, std::uint64_t id) {
  if (!loop_.dispatch.has_to_nodes()) return;
  if (publisher != nullptr) period_.count(publisher->number);
  if (qos == codec::QoS::at_most_once || !SKALD_GUARD(Guard::kNodesAwaited)) return send_rest();
  open_.await(id, put_on_channels(id));
}

void NodeDeliveries::settle() {
  for (const std::uint64_t publish : sender_.take_done()) open_.answered(publish);
}

/// Adds the pending publications to the channels to other nodes, and returns the number of acks to
/// expect. `publish` is the id in OpenPublishes that waits for those acks, or 0 for none.
std::uint32_t NodeDeliveries::put_on_channels(std::uint64_t publish) {
  dispatch::ToNodes& pending = loop_.dispatch.to_nodes();
  std::uint32_t taken = 0;
  for (const dispatch::ToNodes::Run& run : pending.runs()) {
    if (sender_.add(run.to, run.tenant, pending.items(run), run.count, publish, run.qos0)) {
      ++taken;
      period_.add(pending.items(run).size());
    } else if (run.qos0 || publish == 0 || !refuse(publish, run.to)) {
      dropped_ += run.count;
      loop_.stats.of(run.tenant).traffic.dropped[mqtt::Drop::link_full] += run.count;
      loop_.workspace.symptoms.add(
          run.qos0 ? problem::Kind::messages_skipped : problem::Kind::messages_dropped, run.tenant,
          "clients of another node", "too many bytes wait for the link to their node", run.count);
      if (loop_.is_traced()) trace_dropped(pending.items(run));
    }
  }
  pending.clear();
  return taken;
}

/// Refuses a publish for which the channel has no room, because the clean sessions at `to` would
/// miss it unawares. Returns false if those have ended, or if the publish cannot be refused.
bool NodeDeliveries::refuse(std::uint64_t publish, LivenessEpoch to) {
  if (!std::ranges::contains(sender_.epochs(), to)) return false;
  open_.await(publish);
  const bool is_refused = open_.give_up(
      publish, refusal("the publish has timed out: too many bytes wait for a subscriber's node",
                       Refusal::Kind::timeout));
  if (!is_refused) open_.answered(publish);
  return is_refused;
}

/// Traces messages that were dropped because the other node's channel was full, or its liveness
/// epoch has ended.
void NodeDeliveries::trace_dropped(std::string_view items) {
  wire::ItemReader reader(items);
  wire::DeliveryItemView item;
  while (reader.next(item)) {
    loop_.tell_tracer(trace::What::dropped, item.publication.tenant, item.publication, {},
                      "for another node, which does not answer or is behind");
  }
}

void NodeDeliveries::on_batch(const wire::DeliveryBatch& batch) {
  // Ignore a late batch from a node whose liveness epoch has ended, for example during a pause.
  // These publishes were never acked, so their clients have resent them to other nodes.
  const bool is_late = loop_.node.shared.ended(batch.from.node) >= batch.from.number;
  if (is_late && SKALD_GUARD(Guard::kEndedUnheard)) return;
  const bool is_awaited = hand_out(batch);
  if (loop_.dispatch.has_batches()) send_to_loops();
  answer(batch, is_awaited);
}

/// Forwards publications from other nodes to this node's other loops. For flow control, we ask
/// those loops to confirm the bytes. We ask only now and then, because each confirmation wakes this
/// loop.
void NodeDeliveries::send_to_loops() {
  for (auto& [to, batch] : loop_.dispatch.take_batches(nullptr)) {
    if ((unasked_bytes_[to] += batch.credit.bytes) >= crowded_bytes(loop_) / 4) {
      batch.credit.publisher = kChannels;
      lent_bytes_ += batch.credit.bytes = std::exchange(unasked_bytes_[to], 0);
    }
    loop_.ready.batches.emplace_back(to, std::move(batch));
  }
}

/// Handles another loop's confirmation of forwarded bytes. They stop counting as backlog as soon as
/// that loop has dispatched them, even if a subscriber there is behind.
void NodeDeliveries::on_credit(const dispatch::Credit& credit) {
  if (credit.news == dispatch::Credit::News::returned_late) return;
  const bool lagged = loops_lag();
  lent_bytes_ -= credit.bytes;
  if (lagged) pay_owed();
}

void NodeDeliveries::pay_owed() {
  if (loops_lag()) return;
  for (const Owed& owed : std::exchange(owed_, {})) pay(owed.ack);
}

/// Dispatches the batch. Returns true if a publisher may be waiting for its ack.
bool NodeDeliveries::hand_out(const wire::DeliveryBatch& batch) {
  const std::size_t known = receiver_.accept(batch);
  bool is_awaited = known > 0;
  wire::ItemReader reader(batch.items);
  wire::DeliveryItemView item;
  for (std::size_t i = 0; known < batch.count && reader.next(item); ++i) {
    if (i < known) continue;
    is_awaited = is_awaited || item.publication.info.qos != codec::QoS::at_most_once;
    const dispatch::RemotePublisher publisher{batch.from, batch.channel, item.sender};
    loop_.dispatch.receive(item, publisher, loop_.now_ms);
    loop_.settle_pressed(publisher);
  }
  if (!reader.ok()) ++dropped_;  // the batch is malformed; count its remainder as one drop
  return is_awaited;
}

void NodeDeliveries::answer(const wire::DeliveryBatch& batch, bool is_awaited) {
  wire::DeliveryAck ack;
  if (!receiver_.answer(batch, ack)) return;
  auto owed = std::ranges::find_if(owed_, [&ack](const Owed& one) {
    return one.ack.from.node == ack.from.node && one.ack.channel == ack.channel;
  });
  if (owed == owed_.end()) owed = owed_.insert(owed, Owed{});
  owed->ack = ack;
  owed->bytes += batch.items.size();
  // Delay the ack if no publisher waits for it. It must still leave well before the sender reaches
  // its limit of unacked bytes, which we assume to be the same as ours.
  if (!is_awaited && !ack.gap && owed->bytes < crowded_bytes(loop_) / 4) return;
  if (loops_lag()) return;
  owed_.erase(owed);
  pay(ack);
}

void NodeDeliveries::pay(const wire::DeliveryAck& ack) {
  std::vector<wire::DeliveryAck>& acks = loop_.ready.delivery_acks;
  const bool replaces = !acks.empty() && acks.back().from == ack.from &&
                        acks.back().channel == ack.channel && acks.back().through <= ack.through &&
                        !acks.back().gap;
  if (replaces) acks.pop_back();  // the newer ack includes the older one
  acks.push_back(ack);
}

void NodeDeliveries::tick(std::uint64_t now_us) {
  std::vector<NodeId> silent;
  sender_.tick(now_us, [&](NodeId node) {
    sender_.set_delay(node, loop_.node.shared.delay_us(node));
    const std::uint64_t unheard_us = loop_.node.shared.silent_us(node);
    const std::uint64_t silent_us = loop_.node.shared.leases().certain_silence_us(unheard_us);
    if (silent_us >= timing::kSilentUs) silent.push_back(node);
    return silent_us;
  });
  loop_.dispatch.set_silent(std::move(silent));
  for (const LivenessEpoch epoch : sender_.epochs()) {
    if (loop_.node.shared.ended(epoch.node) >= epoch.number) sender_.end(epoch);
  }
  pay_owed();
  resume_publishers();
  settle();
}

void NodeDeliveries::burst_done(session::Session& publisher) {
  if (loop_.dispatch.has_to_nodes()) {
    period_.count(publisher.number);
    send_rest();
  }
  if (sender_.has_full_batch()) flush();
  for (const bool qos0 : {false, true}) {
    if (!sender_.take_crowded(qos0) || publisher.state() != session::Session::State::connected ||
        (qos0 && !paused_for_qos0_.insert(publisher.number).second))
      continue;
    const auto reason =
        qos0 ? dispatch::PauseReason::qos0_behind : dispatch::PauseReason::channel_full;
    pauses_[qos0].emplace_back(publisher.number,
                               loop_.dispatch.back_pressure().pause(publisher, reason));
  }
}

/// Resumes paused publishers, oldest first, but only as many as the channels have room for. Each
/// one may immediately send a whole read buffer of messages.
void NodeDeliveries::resume_publishers() {
  for (const bool qos0 : {false, true}) {
    auto& pauses = pauses_[qos0];
    if (pauses.empty()) continue;
    const std::uint64_t room = sender_.room(qos0);
    const bool all = room == crowded_bytes(loop_);
    std::size_t count = all ? pauses.size() : room == 0 ? 0 : 1 + room / Connection::kReadSize;
    for (; count > 0 && !pauses.empty(); --count, pauses.pop_front()) {
      if (qos0) paused_for_qos0_.erase(pauses.front().first);
    }
  }
}

void NodeDeliveries::flush() {
  for (wire::DeliveryBatch& batch : sender_.take_batches(holds())) {
    loop_.ready.delivery_batches.push_back(std::move(batch));
  }
}

}  // namespace skald::broker
