#include "actors/rpc/send_queue.h"

#include <caf/send.hpp>
#include <utility>

#include "actors/process/fail_points.h"
#include "actors/rpc/rpc_messages.h"

namespace skald::actors {
namespace {

/// The bytes that each frame adds to an RPC message besides its contents. Counting them limits the
/// number of small frames per message.
constexpr std::size_t kFrameOverhead = 32;

}  // namespace

bool SendQueue::send(Channel channel, Port port, std::string frame) {
  const std::shared_ptr<SendQueue> way = this->way();
  if (way == nullptr) return pass_on(channel, port, std::move(frame), {}, {});
  return way->pass_on(channel, port, std::move(frame), node_, {});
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
  caf::actor notify;
  const bool wakes = !waiting.soon;
  {
    const std::lock_guard lock(mutex_);
    Queue& to = queue(channel);
    if (!connected_) return false;
    // Do not count the new frame against the window. Otherwise a frame larger than the window could
    // never be sent.
    if (to.stats.waiting_bytes >= windows_[static_cast<std::size_t>(channel)] ||
        waiting.frame.size() > kMaxFrameBytes || refuses_frame(static_cast<int>(waiting.port))) {
      ++to.stats.refused;
      return false;
    }
    to.stats.waiting_bytes += waiting.frame.size();
    to.frames.push_back(std::move(waiting));
    if (wakes && !std::exchange(notified_, true)) notify = peer_;
  }
  if (notify) caf::anon_send(notify, FramesWait{});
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
  PeerStats stats{node_, name_, connected_, way_ != nullptr, connects_, round_trip_us_, {}};
  for (std::size_t i = 0; i < kChannels; ++i) stats.channels[i] = queues_[i].stats;
  return stats;
}

void SendQueue::set_peer(caf::actor peer) {
  const std::lock_guard lock(mutex_);
  peer_ = std::move(peer);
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
  notified_ = false;
  for (Queue& one : queues_) {
    one.frames.clear();
    one.stats.waiting_bytes = 0;
  }
}

bool SendQueue::set_way(std::shared_ptr<SendQueue> way) {
  const std::lock_guard lock(mutex_);
  if (connected_ || way_ == way) return false;
  way_ = std::move(way);
  return true;
}

void SendQueue::set_round_trip(std::uint64_t us) {
  const std::lock_guard lock(mutex_);
  round_trip_us_ = round_trip_us_ == 0 ? us : (round_trip_us_ * 7 + us) / 8;
}

void SendQueue::noticed() {
  const std::lock_guard lock(mutex_);
  notified_ = false;
}

std::vector<SendQueue::Piece> SendQueue::take(Channel channel, std::size_t max_bytes) {
  std::vector<Piece> taken;
  const std::lock_guard lock(mutex_);
  Queue& from = queue(channel);
  std::size_t bytes = 0;
  while (!from.frames.empty()) {
    Waiting& first = from.frames.front();
    const std::size_t left = first.frame.size() - first.sent;
    if (!taken.empty() && bytes + left > max_bytes) break;
    if (left > max_bytes) {
      taken.push_back({first.port, first.frame.substr(first.sent, max_bytes), left - max_bytes,
                       first.to, first.from});
      first.sent += max_bytes;
      from.stats.bytes_sent += max_bytes;
      break;
    }
    taken.push_back({first.port,
                     first.sent > 0 ? first.frame.substr(first.sent) : std::move(first.frame), 0,
                     first.to, first.from, first.soon});
    ++from.stats.frames_sent;
    from.stats.bytes_sent += left;
    bytes += left + kFrameOverhead;
    from.frames.pop_front();
  }
  return taken;
}

void SendQueue::answered(Channel channel, std::uint64_t bytes) {
  const std::lock_guard lock(mutex_);
  queue(channel).stats.waiting_bytes -= bytes;
}

void SendQueue::received(Channel channel, std::uint64_t frames, std::uint64_t bytes) {
  const std::lock_guard lock(mutex_);
  ChannelStats& stats = queue(channel).stats;
  stats.frames_received += frames;
  stats.bytes_received += bytes;
}

}  // namespace skald::actors
