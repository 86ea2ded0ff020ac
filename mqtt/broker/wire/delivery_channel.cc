#include "mqtt/broker/wire/delivery_channel.h"

#include <algorithm>

#include "kv/timing.h"
#include "mqtt/broker/wire/guards.h"

namespace skald::wire {

bool DeliverySender::add(LivenessEpoch to, std::string_view tenant, std::string_view items,
                         std::uint32_t count, std::uint64_t waiter, bool qos0) {
  qos0 = qos0 && !options_.waits_for_qos0;
  DeliveryChannel& channel = channels_[to.node];
  // The channel is new, or the node has begun a new liveness epoch.
  if (channel.to.number < to.number) {
    if (channel.to.node) end(channel.to);
    channel = DeliveryChannel{};
    channel.to = to;
    channel.memory.emplace(memory_);
    channel.timeout_us = options_.repeat_us;
  }
  if (channel.to != to || channel.ended) return false;
  if (channel.bytes == 0) channel.moved_us = now_us_;
  if (qos0 && sheds_qos0(channel.qos0_bytes, age_us(channel))) {
    channel.sheds_until_us = now_us_ + 5 * timing::kShedUs;
    return false;
  }
  tenant::Pool::Holder& memory = channel.memory->of(tenant);
  const bool passes = holds_up(channel) && channel.bytes < options_.passing_bytes;
  if (!passes && memory.room() == 0) return false;
  Frame& frame = open_frame(channel);
  if (frame.charges.empty() || frame.charges.back().first != &memory)
    frame.charges.emplace_back(&memory, 0);
  frame.charges.back().second += items.size();
  memory.add(items.size());
  frame.items->append(items);
  frame.count += count;
  channel.bytes += items.size();
  bytes_ += items.size();
  if (frame.items->size() >= options_.batch_bytes) has_full_batch_ = true;
  if (qos0) {
    frame.qos0_bytes += items.size();
    channel.qos0_bytes += items.size();
  }
  added_to_crowded_[qos0] |= crowding_bytes(channel, qos0) > options_.crowded_bytes;
  const bool is_awaited = !channel.silent && !(qos0 && now_us_ < channel.lags_until_us);
  if (waiter != 0) (is_awaited ? frame.waiters[qos0] : done_).push_back(waiter);
  channel.next += count;
  return true;
}

/// The bytes for which the publishers of such deliveries may be paused.
std::uint64_t DeliverySender::crowding_bytes(const DeliveryChannel& channel, bool qos0) const {
  if (!holds_up(channel) || (qos0 && now_us_ < channel.sheds_until_us)) return 0;
  return qos0 ? channel.bytes : channel.bytes - channel.qos0_bytes;
}

std::uint64_t DeliverySender::room(bool qos0) const {
  std::uint64_t most = 0;
  for (const auto& [node, channel] : channels_) {
    most = std::max(most, crowding_bytes(channel, qos0));
  }
  return options_.crowded_bytes - std::min(most, options_.crowded_bytes);
}

DeliverySender::Frame& DeliverySender::open_frame(DeliveryChannel& channel) {
  if (channel.kept.empty() || channel.kept.back().closed ||
      channel.kept.back().items->size() >= options_.batch_bytes) {
    Frame& fresh = channel.kept.emplace_back();
    fresh.first = channel.next;
    fresh.items = fresh_buffer();
  }
  return channel.kept.back();
}

std::shared_ptr<std::string> DeliverySender::fresh_buffer() {
  if (spare_.empty()) return std::make_shared<std::string>();
  std::shared_ptr<std::string> buffer = std::move(spare_.back());
  spare_.pop_back();
  return buffer;
}

/// Removes the oldest frame from the channel.
void DeliverySender::take_front(DeliveryChannel& channel) {
  constexpr std::size_t kSpareBuffers = 16;
  Frame& front = channel.kept.front();
  for (const auto& waiters : front.waiters)
    done_.insert(done_.end(), waiters.begin(), waiters.end());
  channel.qos0_bytes -= front.qos0_bytes;
  for (const auto& [memory, bytes] : front.charges) memory->remove(bytes);
  channel.bytes -= front.items->size();
  bytes_ -= front.items->size();
  if (channel.sent > 0) {
    --channel.sent;
    channel.window -= front.items->size();
  }
  const bool is_usual = front.items->capacity() <= 2 * options_.batch_bytes;
  if (is_usual && front.items.use_count() == 1 && spare_.size() < kSpareBuffers) {
    front.items->clear();
    spare_.push_back(std::move(front.items));
  }
  channel.kept.pop_front();
}

void DeliverySender::on_ack(const DeliveryAck& ack) {
  const auto found = channels_.find(ack.to.node);
  if (found == channels_.end() || ack.from != self_) return;
  DeliveryChannel& channel = found->second;
  if (channel.to.number < ack.to.number) end(channel);  // the node has begun a new epoch
  // Ignore an ack for publications that were never sent.
  if (channel.to != ack.to || ack.through >= channel.next) return;
  bool news = false;
  for (; !channel.kept.empty() && channel.kept.front().last() <= ack.through; news = true) {
    take_front(channel);
  }
  if (news) {
    channel.timeout_us = options_.repeat_us;
    channel.sent_us = now_us_;
    channel.moved_us = now_us_;
  }
  // After a lost batch, the receiver reports the same gap for every later batch. Resend only on the
  // first report; tick() handles further retries.
  const bool here = !channel.kept.empty() && ack.through + 1 == channel.kept.front().first;
  if (ack.gap && here && channel.gap_at != ack.through + 1) {
    channel.gap_at = ack.through + 1;
    rewind(channel);
  }
}

void DeliverySender::connected(NodeId node) {
  const auto found = channels_.find(node);
  if (found != channels_.end()) rewind(found->second);
}

/// Schedules all unacknowledged frames for resending.
void DeliverySender::rewind(DeliveryChannel& channel) {
  if (!SKALD_GUARD(Guard::kSentAgain)) return;
  repeats_ += channel.sent;
  channel.sent = 0;
  channel.window = 0;
}

void DeliverySender::end(LivenessEpoch epoch) {
  const auto found = channels_.find(epoch.node);
  if (found != channels_.end() && found->second.to.number <= epoch.number) end(found->second);
}

void DeliverySender::end(DeliveryChannel& channel) {
  channel.ended = true;
  while (!channel.kept.empty()) take_front(channel);
}

std::vector<LivenessEpoch> DeliverySender::epochs() const {
  std::vector<LivenessEpoch> epochs;
  for (const auto& [node, channel] : channels_) {
    if (!channel.ended) epochs.push_back(channel.to);
  }
  return epochs;
}

/// Releases the acks that wait for such deliveries.
void DeliverySender::let_go(DeliveryChannel& channel, bool qos0) {
  for (Frame& frame : channel.kept) {
    done_.insert(done_.end(), frame.waiters[qos0].begin(), frame.waiters[qos0].end());
    frame.waiters[qos0].clear();
  }
}

void DeliverySender::tick_channel(DeliveryChannel& channel, std::uint64_t silent_us) {
  const bool silent = silent_us >= timing::kSilentUs;
  if (silent && !channel.silent && SKALD_GUARD(Guard::kSilentLetGo)) {
    for (const bool qos0 : {false, true}) let_go(channel, qos0);
  }
  // An outage says nothing about what the link can carry, so frames do not age in it.
  for (auto frame = channel.kept.rbegin();
       frame != channel.kept.rend() && (silent || !frame->since_us); ++frame)
    frame->since_us = now_us_;
  if (age_us(channel) >= timing::kLagUs) {
    if (now_us_ >= channel.lags_until_us) let_go(channel, true);
    channel.lags_until_us = now_us_ + 5 * timing::kShedUs;
  }
  channel.silent = silent;
  if (channel.sent == 0 || silent ||
      now_us_ < channel.sent_us + channel.timeout_us + 2 * channel.delay_us)
    return;
  channel.timeout_us = std::min(2 * channel.timeout_us, options_.repeat_max_us);
  rewind(channel);
}

void DeliverySender::fill(DeliveryChannel& channel, bool only_full,
                          std::vector<DeliveryBatch>& batches) {
  for (; channel.sent < channel.kept.size() && channel.window < options_.window_bytes;
       ++channel.sent) {
    Frame& next = channel.kept[channel.sent];
    if (only_full && !next.closed && next.items->size() < options_.batch_bytes) return;
    next.closed = true;
    batches.push_back({.from = self_,
                       .to = channel.to,
                       .channel = channel_,
                       .first = next.first,
                       .count = next.count,
                       .items = *next.items,
                       .held = next.items});
    channel.window += next.items->size();
    channel.sent_us = now_us_;
  }
}

std::vector<DeliveryBatch> DeliverySender::take_batches(bool only_full) {
  has_full_batch_ = false;
  std::vector<DeliveryBatch> batches;
  for (auto& [node, channel] : channels_) fill(channel, only_full, batches);
  return batches;
}

std::size_t DeliveryReceiver::accept(const DeliveryBatch& batch) {
  if (batch.to != self_ || batch.first == 0) return batch.count;
  DeliveryChannel& channel = channels_[{batch.from.node, batch.channel}];
  if (channel.from.number > batch.from.number) return batch.count;
  if (channel.from != batch.from && SKALD_GUARD(Guard::kNewEpochNewChannel))
    channel = {batch.from, 0};
  if (batch.first > channel.through + 1) {
    if (SKALD_GUARD(Guard::kGapRefused)) return batch.count;
    channel.through = batch.first - 1;
  }
  const std::uint64_t known =
      SKALD_GUARD(Guard::kHandedOutOnce) ? channel.through + 1 - batch.first : 0;
  const std::uint64_t last = batch.first + batch.count - 1;
  channel.through = std::max(channel.through, last);
  return static_cast<std::size_t>(std::min<std::uint64_t>(known, batch.count));
}

bool DeliveryReceiver::answer(const DeliveryBatch& batch, DeliveryAck& ack) const {
  // If the batch is addressed to an earlier liveness epoch of this node, answer with the current
  // epoch, so that the sender ends the old channel.
  if (batch.to.node == self_.node && batch.to.number < self_.number) {
    ack = {batch.from, self_, batch.channel, 0, false};
    return true;
  }
  const auto found = channels_.find({batch.from.node, batch.channel});
  if (batch.to != self_ || found == channels_.end() || found->second.from != batch.from)
    return false;
  std::uint64_t through = found->second.through;
  if (!SKALD_GUARD(Guard::kAckedBySessions)) {
    through = std::max(through, batch.first + batch.count - 1);
  }
  ack = {batch.from, self_, batch.channel, through, batch.first > through + 1};
  return true;
}

}  // namespace skald::wire
