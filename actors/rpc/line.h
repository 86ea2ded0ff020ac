// The queues of frames for one other node, and the stats about it: the part of a peer that any
// thread uses.
//
// While there is no connection, frames go by way of a third node (gossip/relay_path.h): by its
// line.
//
// Each channel has a window: bytes that wait or are under way, until the other node has answered
// for them. Above it a frame is refused, because the library itself would queue without a limit.
#pragma once

#include <array>
#include <atomic>
#include <caf/actor.hpp>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "actors/rpc/network.h"
#include "actors/rpc/peer_stats.h"

namespace skald::actors {

/// The largest MQTT packet and its head, and a piece of a snapshot.
inline constexpr std::size_t kMaxFrameBytes = 300 << 20;

class Line {
 public:
  /// A frame, or a part of a large one.
  struct Piece {
    Port port = Port::cluster;
    std::string bytes;
    std::size_t rest = 0;  ///< bytes of the frame that follow
    NodeId to{};           ///< the other node passes it on
    NodeId from{};         ///< it is passed on for that node
    bool soon = false;     ///< see Network::send_soon()
  };

  Line(NodeId node, const std::array<std::uint64_t, kChannels>& windows)
      : node_(node), windows_(windows) {}

  // Any thread.

  /// See Network::send().
  bool send(Channel channel, Port port, std::string frame);
  /// See Network::send_soon(): the peer takes it with the next frame, or at its next tick.
  bool send_soon(Port port, std::string frame);
  /// Over the connection to this node, or not at all: it passes the frame on to `to`, or it is one
  /// that came for it from `from`.
  bool pass_on(Channel channel, Port port, std::string frame, NodeId to, NodeId from) {
    return add(channel, {port, std::move(frame), to, from});
  }
  bool is_connected() const;
  /// Connected, or by way of another node.
  bool is_reached() const;
  /// The last answer that came from it, whichever way.
  std::uint64_t heard_us() const { return heard_us_.load(std::memory_order_relaxed); }
  PeerStats stats() const;

  // The RPC thread.

  void set_peer(caf::actor peer);
  /// Frames that wait for a connection that broke go with it.
  void set_connected(bool connected, const std::string& name);
  /// Null: no way. True: that is another one than before.
  bool set_way(std::shared_ptr<Line> way);
  void set_heard(std::uint64_t awake_us) { heard_us_.store(awake_us, std::memory_order_relaxed); }
  void set_round_trip(std::uint64_t us);
  /// FramesWait has come: the next send() gives notice again.
  void noticed();
  /// Frames for one call: whole ones, or a piece of a large one. Empty when nothing waits.
  std::vector<Piece> take(Channel channel, std::size_t max_bytes);
  /// The other node has acknowledged bytes that take() gave.
  void answered(Channel channel, std::uint64_t bytes);
  void received(Channel channel, std::uint64_t frames, std::uint64_t bytes);

 private:
  struct Waiting {
    Port port = Port::cluster;
    std::string frame;
    NodeId to;
    NodeId from;
    bool soon = false;
    std::size_t sent = 0;  // bytes of it that have gone out in pieces
  };
  struct Queue {
    std::deque<Waiting> frames;
    ChannelStats stats;
  };

  std::shared_ptr<Line> way() const;
  bool add(Channel channel, Waiting waiting);
  Queue& queue(Channel channel) { return queues_[static_cast<std::size_t>(channel)]; }

  const NodeId node_;
  const std::array<std::uint64_t, kChannels> windows_;
  std::atomic<std::uint64_t> heard_us_{0};  // by KjLoop::awake_us
  mutable std::mutex mutex_;                // of all below
  std::array<Queue, kChannels> queues_;
  caf::actor peer_;
  std::shared_ptr<Line> way_;  // only while it is not connected
  std::string name_;
  bool connected_ = false;
  bool notified_ = false;
  std::uint64_t connects_ = 0;
  std::uint64_t round_trip_us_ = 0;
};

}  // namespace skald::actors
