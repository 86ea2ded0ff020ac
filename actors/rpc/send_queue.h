// The thread-safe part of a peer: the frame queues for one other node, and their stats.
//
// While there is no direct connection, frames are queued on the SendQueue of a third node, which
// relays them (gossip/relay_path.h).
//
// Each channel has a window that limits the bytes queued or not yet acknowledged. Frames beyond the
// window are refused, because Cap'n Proto itself would queue without a limit.
#pragma once

#include <array>
#include <atomic>
#include <caf/actor.hpp>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "actors/state/network.h"
#include "actors/state/peer_stats.h"
#include "gossip/frame_queue.h"

namespace skald::actors {

/// Maximum size of a frame. It is large enough for the largest MQTT packet with its header, and for
/// a piece of a snapshot.
inline constexpr std::size_t kMaxFrameBytes = 300 << 20;

class Pushes;

class SendQueue {
 public:
  SendQueue(NodeId node, const std::array<std::uint64_t, kChannels>& windows)
      : node_(node), windows_(windows) {}

  // Any thread may call the following functions.

  /// See Network::queue().
  bool queue(Channel channel, Port port, std::string frame, gossip::Urgency urgency);
  /// Sends the urgent frames from this thread, or wakes the peer actor for them.
  void flush();
  /// Sends a frame on the direct connection, never through a relay. If `to` is set, the peer
  /// relays the frame to that node. If `from` is set, we are relaying it for that node.
  bool pass_on(Channel channel, Port port, std::string frame, NodeId to, NodeId from);
  bool is_connected() const;
  /// True if the node is connected directly or through a relay.
  bool is_reached() const;
  /// The time of the node's last answer, whether direct or relayed, plus the allowance for its
  /// distance.
  std::uint64_t heard_us() const { return heard_us_.load(std::memory_order_relaxed); }
  PeerStats stats() const;
  /// With a relay, it is the link to that.
  LinkState link(Port port) const;

  // Only the RPC thread may call the following functions.

  void set_peer(caf::actor peer);
  /// Lets flush() use `pushes`, until the node is disconnected.
  void set_pushes(std::shared_ptr<Pushes> pushes);
  /// Records whether the node is connected directly, and clears the relay. A disconnect drops the
  /// queued frames.
  void set_connected(bool connected, const std::string& name);
  /// Routes this SendQueue's frames through `way`, the SendQueue of a relay node. Null means no
  /// relay. Returns true if the relay has changed.
  bool set_way(std::shared_ptr<SendQueue> way);
  void set_heard(std::uint64_t awake_us) { heard_us_.store(awake_us, std::memory_order_relaxed); }
  void set_measured(std::uint64_t round_trip_us, std::uint64_t delay_us);
  /// The peer actor calls this on receiving FramesWait, so that flush() works again.
  void noticed();
  void received(Channel channel, std::uint64_t frames, std::uint64_t bytes);

  // For Pushes.

  /// When the oldest bulk frame that has not left was queued; ~0 if there is none.
  std::uint64_t oldest_us() const;
  // See gossip::FrameQueue.
  std::size_t queued_bytes(Channel channel);
  void take(Channel channel, std::size_t max_bytes, std::vector<gossip::Piece>& taken);
  /// Called when the other node has acknowledged bytes from take().
  void answered(Channel channel, std::uint64_t bytes);
  void count_messages(Channel channel, std::uint64_t messages);

 private:
  struct Queue {
    gossip::FrameQueue frames;
    ChannelStats stats;
  };

  std::shared_ptr<SendQueue> way() const;
  bool add(Channel channel, gossip::Piece frame);
  Queue& queue_of(Channel channel) { return queues_[static_cast<std::size_t>(channel)]; }

  const NodeId node_;
  const std::array<std::uint64_t, kChannels> windows_;
  std::atomic<std::uint64_t> heard_us_{0};  // time of the last answer, by KjLoop::awake_us()
  mutable std::mutex mutex_;                // guards all members below
  std::array<Queue, kChannels> queues_;
  caf::actor peer_;
  std::shared_ptr<Pushes> pushes_;  // null unless connected directly
  std::shared_ptr<SendQueue> way_;  // the relay node's SendQueue; null while connected directly
  std::string name_;
  bool connected_ = false;
  bool is_urgent_ = false;  // a frame waits for flush()
  bool notified_ = false;   // FramesWait is on its way
  std::uint64_t connects_ = 0;
  std::uint64_t round_trip_us_ = 0;
  std::uint64_t delay_us_ = 0;
};

}  // namespace skald::actors
