#include "mqtt/broker/publishing/node_deliveries.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "kv/timing.h"
#include "mqtt/broker/connections/connection.h"
#include "mqtt/broker/guards.h"

namespace skald::broker {

namespace {

/// Of publishers, on the way to one other node. A quarter of a megabyte stays in the fast caches,
/// and is 250 MB/s for each loop when the other node answers after a millisecond.
std::uint64_t crowded_bytes(const LoopState& loop) {
  return loop.node.options.mqtt.publisher_credit / 4;
}

}  // namespace

NodeDeliveries::NodeDeliveries(LoopState& loop)
    : loop_(loop),
      sender_(loop.node.epoch, loop.index, {.crowded_bytes = crowded_bytes(loop)}),
      receiver_(loop.node.epoch),
      open_(loop.node.epoch),
      unasked_bytes_(loop.node.loops) {}

std::uint64_t NodeDeliveries::send(bool awaited, std::uint64_t open) {
  if (Wait* const wait = find(open)) {
    wait->nodes += put_on_channels(open);
    return open;
  }
  const std::uint64_t name = awaited ? first_wait_ + waits_.size() : 0;
  const std::uint32_t taken = put_on_channels(name);
  if (name == 0 || taken == 0) return 0;
  waits_.push_back({.nodes = taken, .parked = std::nullopt});
  ++open_waits_;
  return name;
}

/// How many publications go together from here on: bytes that follow each other, for one node.
std::uint32_t NodeDeliveries::run_from(std::size_t first) const {
  constexpr std::size_t kRunBytes = 16 << 10;  // a batch is hardly larger than it should be
  const auto& all = to_send_.deliveries;
  std::size_t next = first + 1;
  while (next < all.size() && !all[next].member && all[next].to == all[first].to &&
         all[next].begin == all[next - 1].end && all[next].end - all[first].begin <= kRunBytes) {
    ++next;
  }
  return static_cast<std::uint32_t>(next - first);
}

/// How many have taken something.
std::uint32_t NodeDeliveries::put_on_channels(std::uint64_t name) {
  std::uint32_t taken = 0;
  // Members of shared groups whose delivery channels refuse leave their messages to others, perhaps
  // elsewhere.
  while (loop_.dispatch.has_to_nodes()) {
    loop_.dispatch.take_to_nodes(to_send_);
    std::vector<std::unique_ptr<wire::DeliveryItem>> refused;
    std::uint32_t count = 1;
    for (std::size_t i = 0; i < to_send_.deliveries.size(); i += count) {
      dispatch::NodeDelivery& delivery = to_send_.deliveries[i];
      count = name == 0 && !delivery.member ? run_from(i) : 1;
      const std::string_view items = to_send_.items(delivery, to_send_.deliveries[i + count - 1]);
      if (sender_.add(delivery.to, items, count, name, delivery.member)) {
        ++taken;
      } else if (delivery.member) {
        loop_.dispatch.refused_by(delivery.to);
        refused.push_back(std::move(delivery.member));
      } else {
        dropped_ += count;
        if (loop_.is_traced()) trace_dropped(items);
      }
    }
    for (const auto& item : refused) {
      loop_.dispatch.redispatch({item->publication, item->group, item->redispatches + 1},
                                loop_.now_ms);
    }
  }
  return taken;
}

/// For traces. The channel of the other node was full, or its liveness epoch has ended.
void NodeDeliveries::trace_dropped(std::string_view items) {
  Reader reader(items);
  wire::DeliveryItemView item;
  while (wire::next_item(reader, item)) {
    loop_.tell_tracer(trace::What::dropped, item.publication.tenant, item.publication, {},
                      "for another node, which does not answer");
  }
}

NodeDeliveries::Wait* NodeDeliveries::find(std::uint64_t name) {
  if (name < first_wait_ || name - first_wait_ >= waits_.size()) return nullptr;
  Wait& wait = waits_[name - first_wait_];
  return wait.nodes == 0 ? nullptr : &wait;
}

bool NodeDeliveries::join(const InsertWait& wait, std::size_t lent) {
  Wait* const open = find(joinable_);
  if (open == nullptr || !open->parked) return false;
  InsertWait& first = open->parked->wait;
  const bool is_next =
      first.session == wait.session && *first.ticket + first.joined + 1 == *wait.ticket;
  if (!is_next) return false;
  ++first.joined;
  first.lent += lent;
  open->nodes += put_on_channels(joinable_);
  return true;
}

bool NodeDeliveries::park(const InsertWait& wait, codec::ReasonCode reason) {
  Wait* const found = find(wait.nodes);
  if (found == nullptr) return false;
  found->parked = Settled{wait, reason};
  found->parked->wait.nodes = 0;
  return true;
}

void NodeDeliveries::placed(std::uint64_t name, codec::ReasonCode reason) {
  Wait* const wait = find(name);
  if (wait != nullptr && codec::is_error(reason)) wait->reason = reason;
  placed_.push_back(name);
}

std::vector<NodeDeliveries::Settled> NodeDeliveries::take_settled() {
  std::vector<Settled> settled;
  std::vector<std::uint64_t> done = sender_.take_done();
  done.insert(done.end(), placed_.begin(), placed_.end());
  placed_.clear();
  for (const std::uint64_t name : done) {
    Wait* const wait = find(name);
    if (wait == nullptr || --wait->nodes > 0) continue;
    --open_waits_;
    if (!wait->parked) continue;
    if (codec::is_error(wait->reason)) wait->parked->reason = wait->reason;
    settled.push_back(std::move(*wait->parked));
  }
  for (; !waits_.empty() && waits_.front().nodes == 0; ++first_wait_) waits_.pop_front();
  return settled;
}

void NodeDeliveries::on_batch(const wire::DeliveryBatch& batch) {
  // That node stood still until its epoch was over. Nobody was told that these are published, and
  // clients have repeated them elsewhere.
  const bool is_late = loop_.node.shared.ended(batch.from.node) >= batch.from.number;
  if (is_late && SKALD_GUARD(Guard::kEndedUnheard)) return;
  const bool is_awaited = hand_out(batch);
  if (loop_.dispatch.has_batches()) send_to_loops();
  answer(batch, is_awaited);
}

/// Only now and then a batch asks for its credit back, since that wakes this loop.
void NodeDeliveries::send_to_loops() {
  for (auto& [to, batch] : loop_.dispatch.take_batches(nullptr)) {
    if ((unasked_bytes_[to] += batch.credit.bytes) >= crowded_bytes(loop_)) {
      batch.credit.publisher = kChannels;
      lent_bytes_ += batch.credit.bytes = std::exchange(unasked_bytes_[to], 0);
    }
    loop_.ready.batches.emplace_back(to, std::move(batch));
  }
}

/// That loop has handed the batch out, whether or not a member of a group is behind.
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

/// Whether anybody may wait for the answer.
bool NodeDeliveries::hand_out(const wire::DeliveryBatch& batch) {
  const std::size_t known = receiver_.accept(batch);
  bool is_awaited = known > 0;
  Reader reader(batch.items);
  wire::DeliveryItemView item;
  for (std::size_t i = 0; known < batch.count && wire::next_item(reader, item); ++i) {
    if (i < known || item.withdrawn) continue;
    is_awaited = is_awaited || item.publication.info.qos != codec::QoS::at_most_once;
    session::GroupKeyRef group;
    if (item.member != 0) {
      // One for each publication: when the last reference has gone, nobody has it open.
      group = std::make_shared<const session::GroupKey>(
          session::GroupKey{std::string(item.group), std::string(item.filter)});
      open_.add(batch.from, batch.channel, batch.first + i, group);
    }
    const dispatch::RemotePublisher publisher{batch.from, batch.channel, item.sender};
    loop_.dispatch.receive(item, publisher, std::move(group), loop_.now_ms);
    loop_.settle_pressed(publisher);
  }
  if (!reader.ok()) ++dropped_;  // the rest of what a strange node has sent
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
  // The sender has the same limit as this node, as a rule, and is not to reach it.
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
  if (replaces) acks.pop_back();  // the newer one says all
  acks.push_back(ack);
}

void NodeDeliveries::tick(std::uint64_t now_us) {
  std::vector<NodeId> silent;
  sender_.tick(now_us, [&](NodeId node) {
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
  loop_.ready.open_lists = open_.tick();
  release();
}

void NodeDeliveries::burst_done(Connection& publisher) {
  joinable_ = 0;
  if (sender_.has_full_batch()) flush(true);
  if (!sender_.take_crowded()) return;
  if (publisher.session().state() != session::Session::State::connected) return;
  loop_.dispatch.back_pressure().hold(publisher.session());
  held_.push_back(publisher.session_id);
}

/// As many publishers as there is room for what they may have sent meanwhile, the first ones first.
void NodeDeliveries::release() {
  if (held_.empty()) return;
  const std::uint64_t room = sender_.room();
  const bool all = room == crowded_bytes(loop_);
  std::size_t count = all ? held_.size() : room == 0 ? 0 : 1 + room / Connection::kReadSize;
  for (; count > 0 && !held_.empty(); --count) {
    session::Session* const publisher = loop_.dispatch.find(held_.front());
    held_.pop_front();
    if (publisher != nullptr) loop_.dispatch.back_pressure().let_go(*publisher);
  }
}

void NodeDeliveries::flush(bool only_full) {
  for (wire::DeliveryBatch& batch : sender_.take_batches(only_full)) {
    loop_.ready.delivery_batches.push_back(std::move(batch));
  }
}

}  // namespace skald::broker
