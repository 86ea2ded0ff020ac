#include "mqtt/wire/lane.h"

#include <algorithm>

#include "kv/timing.h"
#include "mqtt/wire/guards.h"

namespace skald::wire {

namespace {

codec::QoS qos_of(const LaneItem& item) {
  return std::min(item.member_qos, item.publication->info().qos);
}

}  // namespace

bool LaneSender::add(Life to, std::string_view items, std::uint32_t count, std::uint64_t waiter,
                     Member& member) {
  Lane& lane = lanes_[to.node];
  if (lane.to.number < to.number) {  // the first one, or the node has begun a new life
    if (lane.to.node) end(lane.to);
    lane = Lane{};
    lane.to = to;
    lane.patience_us = options_.repeat_us;
  }
  if (lane.to != to || lane.ended || lane.bytes + items.size() > options_.bytes_max) return false;
  Frame& frame = open_frame(lane);
  const std::size_t begin = frame.items->size();
  frame.items->append(items);
  frame.count += count;
  if (lane.bytes == 0) lane.moved_us = now_us_;
  lane.bytes += items.size();
  bytes_ += items.size();
  if (frame.items->size() >= options_.batch_bytes) has_full_batch_ = true;
  if (lane.bytes > options_.crowded_bytes && holds_up(lane)) added_to_crowded_ = true;
  if (waiter != 0 && (lane.silent || !member)) {
    (lane.silent ? done_ : frame.waiters).push_back(waiter);
    waiter = 0;
  }
  if (member) {
    frame.members.push_back({lane.next, begin, frame.items->size(), waiter, std::move(member)});
  }
  lane.next += count;
  return true;
}

std::uint64_t LaneSender::room() const {
  std::uint64_t most = 0;
  for (const auto& [node, lane] : lanes_) {
    if (holds_up(lane)) most = std::max(most, lane.bytes);
  }
  return options_.crowded_bytes - std::min(most, options_.crowded_bytes);
}

LaneSender::Frame& LaneSender::open_frame(Lane& lane) {
  if (lane.kept.empty() || lane.kept.back().closed ||
      lane.kept.back().items->size() >= options_.batch_bytes) {
    Frame& fresh = lane.kept.emplace_back();
    fresh.first = lane.next;
    fresh.items = fresh_buffer();
  }
  return lane.kept.back();
}

std::shared_ptr<std::string> LaneSender::fresh_buffer() {
  if (spare_.empty()) return std::make_shared<std::string>();
  std::shared_ptr<std::string> buffer = std::move(spare_.back());
  spare_.pop_back();
  return buffer;
}

/// The other node has the publication; its member may not have finished it.
void LaneSender::keep_open(Lane& lane, std::uint64_t number, Member member) {
  if (qos_of(*member) != codec::QoS::at_least_once || !SKALD_GUARD(Guard::kOpenKept)) return;
  // A third node that it came from need not keep it any more.
  member->group = std::make_shared<const session::GroupKey>(*member->group);
  lane.open_bytes += member->publication->size_bytes();
  lane.open.emplace(number, std::move(member));
  while (lane.open_bytes > kOpenBytesMax || lane.open.size() > kOpenMax) {
    forget_open(lane, lane.open.begin());
  }
}

void LaneSender::forget_open(Lane& lane, std::map<std::uint64_t, Member>::iterator item) {
  lane.open_bytes -= item->second->publication->size_bytes();
  lane.open.erase(item);
}

void LaneSender::on_open(const OpenList& list) {
  const auto found = lanes_.find(list.to.node);
  if (found == lanes_.end() || found->second.to != list.to || list.from != self_) return;
  Lane& lane = found->second;
  auto still = list.open.begin();
  for (auto item = lane.open.begin(); item != lane.open.end() && item->first <= list.through;) {
    while (still != list.open.end() && *still < item->first) ++still;
    const auto next = std::next(item);
    if (still == list.open.end() || *still != item->first) forget_open(lane, item);
    item = next;
  }
}

/// The oldest publications are done with.
void LaneSender::take_front(Lane& lane) {
  constexpr std::size_t kSpareBuffers = 16;
  Frame& front = lane.kept.front();
  done_.insert(done_.end(), front.waiters.begin(), front.waiters.end());
  for (const ForMember& one : front.members) {
    if (one.waiter != 0) done_.push_back(one.waiter);
  }
  lane.bytes -= front.items->size();
  bytes_ -= front.items->size();
  if (lane.sent > 0) {
    --lane.sent;
    lane.window -= front.items->size();
  }
  const bool is_usual = front.items->capacity() <= 2 * options_.batch_bytes;
  if (is_usual && front.items.use_count() == 1 && spare_.size() < kSpareBuffers) {
    front.items->clear();
    spare_.push_back(std::move(front.items));
  }
  lane.kept.pop_front();
}

void LaneSender::on_ack(const LaneAck& ack) {
  const auto found = lanes_.find(ack.to.node);
  if (found == lanes_.end() || ack.from != self_) return;
  Lane& lane = found->second;
  if (lane.to.number < ack.to.number) end(lane);              // the node has begun a new life
  if (lane.to != ack.to || ack.through >= lane.next) return;  // never sent: no honest answer
  bool news = false;
  for (; !lane.kept.empty() && lane.kept.front().last() <= ack.through; news = true) {
    for (ForMember& one : lane.kept.front().members) {
      keep_open(lane, one.number, std::move(one.item));
    }
    take_front(lane);
  }
  if (news) {
    lane.patience_us = options_.repeat_us;
    lane.sent_us = now_us_;
    lane.moved_us = now_us_;
  }
  // Each batch behind a gap is answered by this: once is enough, tick() sees to the rest.
  const bool here = !lane.kept.empty() && ack.through + 1 == lane.kept.front().first;
  if (ack.gap && here && lane.gap_at != ack.through + 1) {
    lane.gap_at = ack.through + 1;
    rewind(lane);
  }
}

void LaneSender::connected(NodeId node) {
  const auto found = lanes_.find(node);
  if (found != lanes_.end()) rewind(found->second);
}

/// All that is not acknowledged is sent again.
void LaneSender::rewind(Lane& lane) {
  if (!SKALD_GUARD(Guard::kSentAgain)) return;
  repeats_ += lane.sent;
  lane.sent = 0;
  lane.window = 0;
}

void LaneSender::end(Life life) {
  const auto found = lanes_.find(life.node);
  if (found != lanes_.end() && found->second.to.number <= life.number) end(found->second);
}

void LaneSender::end(Lane& lane) {
  lane.ended = true;
  for (auto& [number, item] : std::exchange(lane.open, {})) {
    orphans_.push_back({std::move(*item), 0});
  }
  lane.open_bytes = 0;
  for (; !lane.kept.empty(); take_front(lane)) {
    for (ForMember& one : std::exchange(lane.kept.front().members, {})) {
      orphans_.push_back({std::move(*one.item), one.waiter});
    }
  }
}

std::vector<Life> LaneSender::lives() const {
  std::vector<Life> lives;
  for (const auto& [node, lane] : lanes_) {
    if (!lane.ended) lives.push_back(lane.to);
  }
  return lives;
}

/// Whoever waits for a node that says nothing at all waits no longer.
void LaneSender::let_go(Lane& lane) {
  if (!SKALD_GUARD(Guard::kSilentLetGo)) return;
  for (std::size_t i = 0; i < lane.kept.size(); ++i) {
    if (SKALD_GUARD(Guard::kWithdrawn)) withdraw(lane, i);
    Frame& frame = lane.kept[i];
    done_.insert(done_.end(), frame.waiters.begin(), frame.waiters.end());
    frame.waiters.clear();
    for (ForMember& one : frame.members) {
      if (one.waiter != 0) done_.push_back(std::exchange(one.waiter, 0));
    }
  }
}

/// The frame keeps its numbers.
void LaneSender::withdraw(Lane& lane, std::size_t at) {
  Frame& frame = lane.kept[at];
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
  lane.bytes -= less;
  bytes_ -= less;
  if (at < lane.sent) lane.window -= less;
  frame.items = std::move(items);
  frame.members = std::move(stay);
}

void LaneSender::tick_lane(Lane& lane, std::uint64_t silent_us) {
  const bool silent = silent_us >= timing::kSilentUs;
  if (silent && !lane.silent) let_go(lane);
  lane.silent = silent;
  if (lane.sent == 0 || silent || now_us_ < lane.sent_us + lane.patience_us) return;
  lane.patience_us = std::min(2 * lane.patience_us, options_.repeat_max_us);
  rewind(lane);
}

void LaneSender::fill(Lane& lane, bool only_full, std::vector<LaneBatch>& batches) {
  for (; lane.sent < lane.kept.size() && lane.window < options_.window_bytes; ++lane.sent) {
    Frame& next = lane.kept[lane.sent];
    if (only_full && !next.closed && next.items->size() < options_.batch_bytes) return;
    next.closed = true;
    batches.push_back({.from = self_,
                       .to = lane.to,
                       .lane = lane_,
                       .first = next.first,
                       .count = next.count,
                       .items = *next.items,
                       .held = next.items});
    lane.window += next.items->size();
    lane.sent_us = now_us_;
  }
}

std::vector<LaneBatch> LaneSender::take_batches(bool only_full) {
  has_full_batch_ = false;
  std::vector<LaneBatch> batches;
  for (auto& [node, lane] : lanes_) fill(lane, only_full, batches);
  return batches;
}

std::size_t LaneReceiver::accept(const LaneBatch& batch) {
  if (batch.to != self_ || batch.first == 0) return batch.count;
  Lane& lane = lanes_[{batch.from.node, batch.lane}];
  if (lane.from.number > batch.from.number) return batch.count;
  if (lane.from != batch.from && SKALD_GUARD(Guard::kNewLifeNewLane)) lane = {batch.from, 0};
  if (batch.first > lane.through + 1) {
    if (SKALD_GUARD(Guard::kGapRefused)) return batch.count;
    lane.through = batch.first - 1;
  }
  const std::uint64_t known =
      SKALD_GUARD(Guard::kHandedOutOnce) ? lane.through + 1 - batch.first : 0;
  const std::uint64_t last = batch.first + batch.count - 1;
  lane.through = std::max(lane.through, last);
  return static_cast<std::size_t>(std::min<std::uint64_t>(known, batch.count));
}

bool LaneReceiver::answer(const LaneBatch& batch, LaneAck& ack) const {
  // Whoever sends to an earlier life of this node learns that there is a new one.
  if (batch.to.node == self_.node && batch.to.number < self_.number) {
    ack = {batch.from, self_, batch.lane, 0, false};
    return true;
  }
  const auto found = lanes_.find({batch.from.node, batch.lane});
  if (batch.to != self_ || found == lanes_.end() || found->second.from != batch.from) return false;
  std::uint64_t through = found->second.through;
  if (!SKALD_GUARD(Guard::kAckedBySessions)) {
    through = std::max(through, batch.first + batch.count - 1);
  }
  ack = {batch.from, self_, batch.lane, through, batch.first > through + 1};
  return true;
}

}  // namespace skald::wire
