#include "actors/rpc/send_queue.h"

#include <utility>

#include "actors/loop/envelope.h"
#include "actors/process/clock.h"
#include "actors/process/fail_points.h"
#include "actors/rpc/pushes.h"
#include "actors/rpc/rpc_messages.h"

namespace skald::actors {

bool SendQueue::queue(Channel channel, Port port, std::string frame, gossip::Urgency urgency) {
  const std::shared_ptr<SendQueue> way = this->way();
  gossip::Piece whole{static_cast<std::uint16_t>(port), std::move(frame), {}, {}, urgency};
  if (way == nullptr) return add(channel, std::move(whole));
  whole.to = node_;
  const bool is_queued = way->add(channel, std::move(whole));
  way->flush();
  return is_queued;
}

bool SendQueue::pass_on(Channel channel, Port port, std::string frame, NodeId to, NodeId from) {
  const bool is_queued =
      add(channel, {static_cast<std::uint16_t>(port), std::move(frame), to, from});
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

std::shared_ptr<SendQueue> SendQueue::way() const {
  const std::lock_guard lock(mutex_);
  return way_;
}

bool SendQueue::add(Channel channel, gossip::Piece frame) {
  if (channel == Channel::bulk) frame.queued_us = Clock::cluster_us();
  const std::lock_guard lock(mutex_);
  Queue& to = queue_of(channel);
  if (!connected_) return false;
  // Do not count the new frame against the window. Otherwise a frame larger than the window could
  // never be sent.
  if (to.stats.waiting_bytes >= windows_[static_cast<std::size_t>(channel)] ||
      frame.bytes.size() > kMaxFrameBytes || refuses_frame(frame.port)) {
    ++to.stats.refused;
    return false;
  }
  to.stats.waiting_bytes += frame.bytes.size();
  is_urgent_ |= frame.urgency != gossip::Urgency::tick;
  to.frames.add(std::move(frame));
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
  round_trip_us_ = delay_us_ = 0;
  for (Queue& one : queues_) {
    one.frames = {};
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
  return queues_[static_cast<std::size_t>(Channel::bulk)].frames.oldest_us();
}

LinkState SendQueue::link(Port port) const {
  const std::shared_ptr<SendQueue> way = this->way();
  const SendQueue& first = way == nullptr ? *this : *way;
  const std::lock_guard lock(first.mutex_);
  const auto own = first.queues_[static_cast<std::size_t>(Channel::bulk)].frames.backlog(
      static_cast<std::uint16_t>(port));
  LinkState link{first.round_trip_us_, first.delay_us_};
  link.queued_bytes = own.bytes;
  if (own.bytes > 0) link.queued_us = Clock::cluster_us() - own.queued_us;
  return link;
}

void SendQueue::noticed() {
  const std::lock_guard lock(mutex_);
  notified_ = false;
}

std::size_t SendQueue::queued_bytes(Channel channel) {
  const std::lock_guard lock(mutex_);
  return queue_of(channel).frames.bytes();
}

void SendQueue::take(Channel channel, std::size_t max_bytes, std::vector<gossip::Piece>& taken) {
  const std::lock_guard lock(mutex_);
  Queue& from = queue_of(channel);
  from.frames.take(max_bytes, taken);
  for (const gossip::Piece& piece : taken) {
    from.stats.bytes_sent += piece.bytes.size();
    from.stats.frames_sent += piece.rest == 0;
  }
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
