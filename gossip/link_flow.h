// Measures the link to one other node, and limits the bulk bytes that are under way on it.
//
// TCP alone fills every buffer of a thin link. Heartbeats would then wait in the same router for
// seconds, and no log entry could pass a delivery. So the window is what the link carries in one
// round trip plus timing::kLinkQueueUs, as in TCP Vegas. All else waits in the sender's queues.
//
// A pure core, one for each pair of connections.
#pragma once

#include <array>
#include <cstdint>

namespace skald::gossip {

class LinkFlow {
 public:
  static constexpr std::uint64_t kLeastWindow = 8 << 10;
  static constexpr std::uint64_t kMostWindow = 8 << 20;

  /// A call with frames, from sent() until confirmed().
  struct Call {
    std::uint64_t bytes = 0;
    std::uint64_t sent_us = 0;
    std::uint64_t under_way = 0;  ///< with its own bytes
    /// The window is half full, so the other node must not delay its answer.
    bool is_pressing = false;
  };

  /// The most bytes for the next call; 0 if the window is full.
  std::uint64_t room() const { return under_way_ < window_ ? window_ / 4 : 0; }
  Call sent(std::uint64_t bytes, std::uint64_t now_us);
  void confirmed(const Call& call, std::uint64_t now_us);

  void pinged(std::uint64_t round_trip_us);
  /// The least of the last few pings, so that one pause of a process is not taken for distance.
  std::uint64_t round_trip_us() const;
  /// The part of a silence that the distance explains.
  std::uint64_t allowance_us() const;

 private:
  std::uint64_t window_ = kLeastWindow;
  std::uint64_t under_way_ = 0;
  std::uint64_t unloaded_us_ = 0;  // the round trip without our own queue
  std::array<std::uint64_t, 3> pings_us_{};
  std::uint64_t pings_ = 0;
};

/// The longest recent delay. It is kept for a while, because the answer to a frame that has taken
/// so long is still to come.
class PeakDelay {
 public:
  void add(std::uint64_t delay_us, std::uint64_t now_us);
  std::uint64_t at(std::uint64_t now_us) const { return now_us < until_us_ ? peak_us_ : 0; }

 private:
  std::uint64_t peak_us_ = 0;
  std::uint64_t until_us_ = 0;
};

}  // namespace skald::gossip
