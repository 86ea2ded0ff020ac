#include "gossip/frame_queue.h"

#include <algorithm>
#include <utility>

namespace skald::gossip {

void FrameQueue::add(Piece frame) {
  Port& port = ports_[frame.port];
  if (port.frames.empty()) turns_.push_back(frame.port);
  frame.rest = frame.bytes.size();
  port.bytes += frame.rest;
  bytes_ += frame.rest + kPieceOverhead;
  port.frames.push_back(std::move(frame));
}

void FrameQueue::take(std::size_t max_bytes, std::vector<Piece>& taken) {
  bool has_had_turn = false;
  for (std::size_t bytes = 0; !turns_.empty();) {
    Port& port = ports_.at(turns_.front());
    Piece& first = port.frames.front();
    if (!taken.empty() && bytes + first.rest > max_bytes) break;
    const std::size_t size = std::min(first.rest, max_bytes);
    const std::size_t begin = first.bytes.size() - first.rest;
    first.rest -= size;
    taken.push_back(
        {first.port,
         size == first.bytes.size() ? std::move(first.bytes) : first.bytes.substr(begin, size),
         first.to, first.from, first.urgency, first.queued_us, first.rest});
    port.bytes -= size;
    bytes_ -= size;
    bytes += size + kPieceOverhead;
    if (first.rest == 0) {
      bytes_ -= kPieceOverhead;
      port.frames.pop_front();
    }
    has_had_turn = !port.frames.empty();
    if (port.frames.empty()) turns_.erase(turns_.begin());
  }
  if (has_had_turn) std::rotate(turns_.begin(), turns_.begin() + 1, turns_.end());
}

FrameQueue::Backlog FrameQueue::backlog(std::uint16_t port) const {
  const auto found = ports_.find(port);
  if (found == ports_.end() || found->second.frames.empty()) return {};
  return {found->second.bytes, found->second.frames.front().queued_us};
}

std::uint64_t FrameQueue::oldest_us() const {
  std::uint64_t oldest_us = ~std::uint64_t{0};
  for (const std::uint16_t port : turns_) oldest_us = std::min(oldest_us, backlog(port).queued_us);
  return oldest_us;
}

}  // namespace skald::gossip
