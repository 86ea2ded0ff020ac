// The frames that wait for one connection to another node.
//
// The ports take turns, so that log entries pass the deliveries that wait. The frames of one port
// keep their order. A large frame leaves in pieces.
//
// A pure value. It has no limit; its owner refuses frames beyond a window.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "config/base/ids.h"

namespace skald::gossip {

/// How soon the receiver needs a frame.
enum class Urgency : std::uint8_t {
  now,
  commit,  ///< requests for a store: by its next commit (kv/route/commit_interval.h)
  tick,    ///< by its next tick; nor is the sender woken for it
};

/// A frame, or a part of a large one.
struct Piece {
  std::uint16_t port = 0;
  std::string bytes;
  NodeId to{};    ///< if set, the other node relays the frame to this node
  NodeId from{};  ///< if set, we relay the frame from this node
  Urgency urgency = Urgency::now;
  std::uint64_t queued_us = 0;
  std::size_t rest = 0;  ///< bytes of the same frame that follow in later pieces
};

class FrameQueue {
 public:
  /// The size of a piece's header in a call. It limits the number of small frames in one call.
  static constexpr std::size_t kPieceOverhead = 32;

  /// The frames of one port.
  struct Backlog {
    std::uint64_t bytes = 0;
    std::uint64_t queued_us = 0;  ///< of the first, if there are bytes
  };

  void add(Piece frame);
  /// Moves the pieces for one call, of up to `max_bytes`, to the empty `taken`. A turn lasts until
  /// the port has no more frames, or the call is full.
  void take(std::size_t max_bytes, std::vector<Piece>& taken);

  /// The size that all frames would have in a call.
  std::size_t bytes() const { return bytes_; }
  Backlog backlog(std::uint16_t port) const;
  /// The least Piece::queued_us; ~0 if nothing waits.
  std::uint64_t oldest_us() const;

 private:
  struct Port {
    std::deque<Piece> frames;  // Piece::rest is what has not left
    std::uint64_t bytes = 0;
  };

  std::map<std::uint16_t, Port> ports_;
  std::vector<std::uint16_t> turns_;  // the ports that have frames
  std::size_t bytes_ = 0;
};

}  // namespace skald::gossip
