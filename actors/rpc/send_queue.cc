#include "actors/rpc/send_queue.h"

#include <algorithm>
#include <utility>

#include "actors/loop/envelope.h"
#include "actors/process/clock.h"
#include "actors/process/fail_points.h"
#include "actors/rpc/pushes.h"
#include "actors/rpc/rpc_messages.h"

namespace skald::actors {
namespace {

/// The bytes that each frame adds to an RPC message besides its contents. Counting them limits the
/// number of small frames per message.
constexpr std::size_t kFrameOverhead = 32;

}  // namespace

bool SendQueue::queue(Channel channel, Port port, std::string frame) {
  const std::shared_ptr<SendQueue> way = this->way();
  if (way == nullptr) return add(channel, {port, std::move(frame), {}, {}});
  return way->pass_on(channel, port, std::move(frame), node_, {});
}

bool SendQueue::pass_on(Channel channel, Port port, std::string frame, NodeId to, NodeId from) {
  const bool is_queued = add(channel, {port, std::move(frame), to, from});
  flush();
  return is_queued;
}

void SendQueue::flush() {
  std::unique_lock lock(mutex_);
  if (!std::exchange(is_urgent_, false) || notified_) return;
  const std::shared_ptr<Pushes> pushes = pushes_;
  lock.unlock();
  if (pushes != nullptr && pushes->push_small()) return;
  lock.lock();
  if (std::exchange(notified_, true)) return;
  const caf::actor peer = peer_;
  lock.unlock();
  send_to(peer, FramesWait{});
}

bool SendQueue::send_soon(Port port, std::string frame) {
  const std::shared_ptr<SendQueue> way = this->way();
  SendQueue& send_queue = way == nullptr ? *this : *way;
  return send_queue.add(Channel::control,
                        {port, std::move(frame), way == nullptr ? NodeId{} : node_, {}, true});
}

std::shared_ptr<SendQueue> SendQueue::way() const {
  const std::lock_guard lock(mutex_);
  return way_;
}

bool SendQueue::add(Channel channel, Waiting waiting) {
  if (channel == Channel::bulk) waiting.queued_us = Clock::cluster_us();
  const std::lock_guard lock(mutex_);
  Queue& to = queue_of(channel);
  if (!connected_) return false;
  // Do not count the new frame against the window. Otherwise a frame larger than the window could
  // never be sent.
  if (to.stats.waiting_bytes >= windows_[static_cast<std::size_t>(channel)] ||
      waiting.frame.size() > kMaxFrameBytes || refuses_frame(static_cast<int>(waiting.port))) {
    ++to.stats.refused;
    return false;
  }
  to.stats.waiting_bytes += waiting.frame.size();
  queued_bytes_[static_cast<std::size_t>(channel)] += waiting.frame.size() + kFrameOverhead;
  is_urgent_ |= !waiting.soon;
  PortQueue& port = to.ports[waiting.port];
  if (port.frames.empty()) to.turns.push_back(&port);
  port.bytes += waiting.frame.size();
  port.frames.push_back(std::move(waiting));
  return true;
}

bool SendQueue::is_connected() const {
  const std::lock_guard lock(mutex_);
  return connected_;
}

bool SendQueue::is_reached() const {
  const std::lock_guard lock(mutex_);
  return connected_ || way_ != nullptr;
}

PeerStats SendQueue::stats() const {
  const std::lock_guard lock(mutex_);
  PeerStats stats{node_,
                  name_,
                  connected_,
                  way_ != nullptr,
                  connects_,
                  round_trip_us_ * Clock::time_scale(),
                  delay_us_ * Clock::time_scale(),
                  {}};
  for (std::size_t i = 0; i < kChannels; ++i) stats.channels[i] = queues_[i].stats;
  return stats;
}

void SendQueue::set_peer(caf::actor peer) {
  const std::lock_guard lock(mutex_);
  peer_ = std::move(peer);
}

void SendQueue::set_pushes(std::shared_ptr<Pushes> pushes) {
  const std::lock_guard lock(mutex_);
  pushes_ = std::move(pushes);
}

void SendQueue::set_connected(bool connected, const std::string& name) {
  const std::lock_guard lock(mutex_);
  connected_ = connected;
  name_ = name;
  way_ = nullptr;
  if (connected) {
    ++connects_;
    return;
  }
  pushes_ = nullptr;
  notified_ = false;
  for (auto& bytes : queued_bytes_) bytes = 0;
  round_trip_us_ = delay_us_ = 0;
  for (Queue& one : queues_) {
    one.turns.clear();
    one.ports.clear();
    one.stats.waiting_bytes = 0;
  }
}

bool SendQueue::set_way(std::shared_ptr<SendQueue> way) {
  const std::lock_guard lock(mutex_);
  if (connected_ || way_ == way) return false;
  way_ = std::move(way);
  return true;
}

void SendQueue::set_measured(std::uint64_t round_trip_us, std::uint64_t delay_us) {
  const std::lock_guard lock(mutex_);
  round_trip_us_ = round_trip_us;
  delay_us_ = delay_us;
}

std::uint64_t SendQueue::oldest_us() const {
  const std::lock_guard lock(mutex_);
  std::uint64_t oldest_us = ~std::uint64_t{0};
  for (const PortQueue* port : queues_[static_cast<std::size_t>(Channel::bulk)].turns)
    oldest_us = std::min(oldest_us, port->frames.front().queued_us);
  return oldest_us;
}

LinkState SendQueue::link(Port port) const {
  const std::shared_ptr<SendQueue> way = this->way();
  const SendQueue& first = way == nullptr ? *this : *way;
  const std::lock_guard lock(first.mutex_);
  LinkState link{first.round_trip_us_, first.delay_us_};
  const auto& ports = first.queues_[static_cast<std::size_t>(Channel::bulk)].ports;
  if (const auto own = ports.find(port); own != ports.end() && !own->second.frames.empty()) {
    link.queued_bytes = own->second.bytes;
    link.queued_us = Clock::cluster_us() - own->second.frames.front().queued_us;
  }
  return link;
}

void SendQueue::noticed() {
  const std::lock_guard lock(mutex_);
  notified_ = false;
}

/// A turn lasts until the port's queue is empty, or the call is full.
void SendQueue::take(Channel channel, std::size_t max_bytes, std::vector<Piece>& taken) {
  const std::lock_guard lock(mutex_);
  Queue& from = queue_of(channel);
  bool has_had_turn = false;
  for (std::size_t bytes = 0; !from.turns.empty();) {
    PortQueue& port = *from.turns.front();
    Waiting& first = port.frames.front();
    const std::size_t left = first.frame.size() - first.sent;
    if (!taken.empty() && bytes + left > max_bytes) break;
    const std::size_t size = std::min(left, max_bytes);
    taken.push_back(
        {first.port,
         size == first.frame.size() ? std::move(first.frame) : first.frame.substr(first.sent, size),
         left - size, first.to, first.from, first.soon, first.queued_us});
    first.sent += size;
    port.bytes -= size;
    from.stats.bytes_sent += size;
    bytes += size + kFrameOverhead;
    queued_bytes_[static_cast<std::size_t>(channel)] -= size + (size == left ? kFrameOverhead : 0);
    if (size == left) {
      ++from.stats.frames_sent;
      port.frames.pop_front();
    }
    has_had_turn = !port.frames.empty();
    if (port.frames.empty()) from.turns.pop_front();
  }
  if (has_had_turn) std::rotate(from.turns.begin(), from.turns.begin() + 1, from.turns.end());
}

void SendQueue::answered(Channel channel, std::uint64_t bytes) {
  const std::lock_guard lock(mutex_);
  queue_of(channel).stats.waiting_bytes -= bytes;
}

void SendQueue::count_messages(Channel channel, std::uint64_t messages) {
  const std::lock_guard lock(mutex_);
  queue_of(channel).stats.messages_sent += messages;
}

void SendQueue::received(Channel channel, std::uint64_t frames, std::uint64_t bytes) {
  const std::lock_guard lock(mutex_);
  ChannelStats& stats = queue_of(channel).stats;
  stats.frames_received += frames;
  stats.bytes_received += bytes;
}

}  // namespace skald::actors
