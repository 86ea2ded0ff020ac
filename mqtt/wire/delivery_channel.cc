#include "mqtt/wire/delivery_channel.h"

#include <algorithm>

#include "kv/timing.h"
#include "mqtt/wire/guards.h"

namespace skald::wire {

namespace {

codec::QoS qos_of(const DeliveryItem& item) {
  return std::min(item.member_qos, item.publication->info().qos);
}

}  // namespace

bool DeliverySender::add(LivenessEpoch to, std::string_view items, std::uint32_t count,
                         std::uint64_t waiter, Member& member) {
  DeliveryChannel& channel = channels_[to.node];
  if (channel.to.number < to.number) {  // the first one, or the node has begun a new liveness epoch
    if (channel.to.node) end(channel.to);
    channel = DeliveryChannel{};
    channel.to = to;
    channel.patience_us = options_.repeat_us;
  }
  if (channel.to != to || channel.ended || channel.bytes + items.size() > options_.bytes_max)
    return false;
  Frame& frame = open_frame(channel);
  const std::size_t begin = frame.items->size();
  frame.items->append(items);
  frame.count += count;
  if (channel.bytes == 0) channel.moved_us = now_us_;
  channel.bytes += items.size();
  bytes_ += items.size();
  if (frame.items->size() >= options_.batch_bytes) has_full_batch_ = true;
  if (channel.bytes > options_.crowded_bytes && holds_up(channel)) added_to_crowded_ = true;
  if (waiter != 0 && (channel.silent || !member)) {
    (channel.silent ? done_ : frame.waiters).push_back(waiter);
    waiter = 0;
  }
  if (member) {
    frame.members.push_back({channel.next, begin, frame.items->size(), waiter, std::move(member)});
  }
  channel.next += count;
  return true;
}

std::uint64_t DeliverySender::room() const {
  std::uint64_t most = 0;
  for (const auto& [node, channel] : channels_) {
    if (holds_up(channel)) most = std::max(most, channel.bytes);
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

/// The other node has the publication; its member may not have finished it.
void DeliverySender::keep_open(DeliveryChannel& channel, std::uint64_t number, Member member) {
  if (qos_of(*member) != codec::QoS::at_least_once || !SKALD_GUARD(Guard::kOpenKept)) return;
  // A third node that it came from need not keep it any more.
  member->group = std::make_shared<const session::GroupKey>(*member->group);
  channel.open_bytes += member->publication->size_bytes();
  channel.open.emplace(number, std::move(member));
  while (channel.open_bytes > kOpenBytesMax || channel.open.size() > kOpenMax) {
    forget_open(channel, channel.open.begin());
  }
}

void DeliverySender::forget_open(DeliveryChannel& channel,
                                 std::map<std::uint64_t, Member>::iterator item) {
  channel.open_bytes -= item->second->publication->size_bytes();
  channel.open.erase(item);
}

void DeliverySender::on_open(const OpenList& list) {
  const auto found = channels_.find(list.to.node);
  if (found == channels_.end() || found->second.to != list.to || list.from != self_) return;
  DeliveryChannel& channel = found->second;
  auto still = list.open.begin();
  for (auto item = channel.open.begin();
       item != channel.open.end() && item->first <= list.through;) {
    while (still != list.open.end() && *still < item->first) ++still;
    const auto next = std::next(item);
    if (still == list.open.end() || *still != item->first) forget_open(channel, item);
    item = next;
  }
}

/// The oldest publications are done with.
void DeliverySender::take_front(DeliveryChannel& channel) {
  constexpr std::size_t kSpareBuffers = 16;
  Frame& front = channel.kept.front();
  done_.insert(done_.end(), front.waiters.begin(), front.waiters.end());
  for (const ForMember& one : front.members) {
    if (one.waiter != 0) done_.push_back(one.waiter);
  }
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
  if (channel.to != ack.to || ack.through >= channel.next) return;  // never sent: no honest answer
  bool news = false;
  for (; !channel.kept.empty() && channel.kept.front().last() <= ack.through; news = true) {
    for (ForMember& one : channel.kept.front().members) {
      keep_open(channel, one.number, std::move(one.item));
    }
    take_front(channel);
  }
  if (news) {
    channel.patience_us = options_.repeat_us;
    channel.sent_us = now_us_;
    channel.moved_us = now_us_;
  }
  // Each batch behind a gap is answered by this: once is enough, tick() sees to the rest.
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

/// All that is not acknowledged is sent again.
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
  for (auto& [number, item] : std::exchange(channel.open, {})) {
    orphans_.push_back({std::move(*item), 0});
  }
  channel.open_bytes = 0;
  for (; !channel.kept.empty(); take_front(channel)) {
    for (ForMember& one : std::exchange(channel.kept.front().members, {})) {
      orphans_.push_back({std::move(*one.item), one.waiter});
    }
  }
}

std::vector<LivenessEpoch> DeliverySender::epochs() const {
  std::vector<LivenessEpoch> epochs;
  for (const auto& [node, channel] : channels_) {
    if (!channel.ended) epochs.push_back(channel.to);
  }
  return epochs;
}

/// Publishers wait no longer for a node that says nothing at all.
void DeliverySender::let_go(DeliveryChannel& channel) {
  if (!SKALD_GUARD(Guard::kSilentLetGo)) return;
  for (std::size_t i = 0; i < channel.kept.size(); ++i) {
    if (SKALD_GUARD(Guard::kWithdrawn)) withdraw(channel, i);
    Frame& frame = channel.kept[i];
    done_.insert(done_.end(), frame.waiters.begin(), frame.waiters.end());
    frame.waiters.clear();
    for (ForMember& one : frame.members) {
      if (one.waiter != 0) done_.push_back(std::exchange(one.waiter, 0));
    }
  }
}

/// The frame keeps its numbers.
void DeliverySender::withdraw(DeliveryChannel& channel, std::size_t at) {
  Frame& frame = channel.kept[at];
  const auto goes = [](const ForMember& one) {
    return qos_of(*one.item) == codec::QoS::at_least_once;
  };
  if (std::ranges::none_of(frame.members, goes)) return;
  auto items = std::make_shared<std::string>();
  std::size_t copied = 0;
  std::vector<ForMember> stay;
  for (ForMember& one : frame.members) {
    items->append(*frame.items, copied, one.begin - copied);
    const std::size_t begin = items->size();
    if (goes(one)) {
      put_withdrawn(*items);
      orphans_.push_back({std::move(*one.item), one.waiter});
    } else {
      items->append(*frame.items, one.begin, one.end - one.begin);
      stay.push_back({one.number, begin, items->size(), one.waiter, std::move(one.item)});
    }
    copied = one.end;
  }
  items->append(*frame.items, copied);
  const std::size_t less = frame.items->size() - items->size();
  channel.bytes -= less;
  bytes_ -= less;
  if (at < channel.sent) channel.window -= less;
  frame.items = std::move(items);
  frame.members = std::move(stay);
}

void DeliverySender::tick_channel(DeliveryChannel& channel, std::uint64_t silent_us) {
  const bool silent = silent_us >= timing::kSilentUs;
  if (silent && !channel.silent) let_go(channel);
  channel.silent = silent;
  if (channel.sent == 0 || silent || now_us_ < channel.sent_us + channel.patience_us) return;
  channel.patience_us = std::min(2 * channel.patience_us, options_.repeat_max_us);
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
  // A loop that sends to an earlier epoch of this node learns that there is a new one.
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
