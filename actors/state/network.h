// The interface through which a node sends frames to other nodes, over connections that may break.
//
// A frame is the bytes of one Cap'n Proto message. The sending thread encodes it and the receiving
// actor decodes it; the network only carries it. Every pair of nodes has two connections, one
// for each Channel, so that a snapshot delays no heartbeat. Without a direct connection, a third
// node that reaches both relays the frames (gossip/relay_path.h).
//
// Guarantee: while the connection lasts, frames to one port on one channel arrive in the order of
// send(), each at most once. Frames are silently lost when the connection breaks or the receiving
// process is stopped. An actor that needs more (Raft, delivery channels, routers) must retry
// itself.
#pragma once

#include <caf/actor.hpp>
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "actors/state/peer_stats.h"
#include "config/base/ids.h"
#include "config/base/link_state.h"
#include "config/base/store_kind.h"
#include "gossip/frame_queue.h"

struct ssl_ctx_st;  // OpenSSL's SSL_CTX

namespace skald::actors {

enum class Channel : std::uint8_t {
  control,  ///< small frames that must not wait: gossip, votes, heartbeats, leases
  bulk,     ///< appends, snapshots, requests, deliveries
};
inline constexpr Channel kBothChannels[] = {Channel::control, Channel::bulk};

/// Identifies the receiving actor of a frame. The numbers are sent on the wire and must never
/// change.
enum class Port : std::uint16_t {
  cluster = 1,       ///< introductions of nodes
  dist_store = 2,    ///< range::Packet, requests and replies of the dist ranges
  inbox_store = 3,   ///< likewise for the inbox ranges
  retain_store = 4,  ///< likewise for the retain range
  gossip = 5,        ///< within a cluster: gossip/gossip.h
  relay = 6,         ///< the network's own probes for relays
  admin = 7,         ///< operators' questions that go to all nodes
  clocks = 8,        ///< balancers/cluster/clocks.h
  loops = 16,        ///< the first of the loops' ports: see port_of_loop
};

constexpr Port port_of(StoreKind kind) {
  if (kind == StoreKind::dist) return Port::dist_store;
  return kind == StoreKind::inbox ? Port::inbox_store : Port::retain_store;
}

/// Returns the port of a delivery channel (mqtt/broker/wire/delivery_channel.h), which carries
/// publishes to another node's clients, and the answers. On each node, channel N is served by loop
/// N modulo the number of loops.
constexpr Port port_of_loop(std::uint16_t channel) {
  return static_cast<Port>(static_cast<std::uint16_t>(Port::loops) + channel);
}
inline constexpr std::uint16_t kDeliveryChannels = 64;

/// Network -> the actor that listens on `port`: frames from one node, in order. After
/// Network::listen_lazily(), this message has no frames and only tells the actor to call collect().
struct PeerFrames {
  NodeId from;
  Port port = Port::cluster;
  std::vector<std::string> frames;
  /// While this receipt lives, the message's bytes count as unhandled. With too many unhandled
  /// bytes, this node stops acknowledging bulk frames, which makes the senders pause.
  std::shared_ptr<const void> receipt = nullptr;
};

/// Network -> every listening actor: `node` has become reachable or unreachable. Frames in flight
/// may have been lost.
/// * If the path changes or a relay loses frames, "unreachable" is followed at once by "reachable".
/// * A frozen node is not reported right away; use silent_us() to detect it.
/// * A new listener gets this message for each node that is already reachable.
struct PeerChanged {
  NodeId node;
  bool connected = false;
};

class Network {
 public:
  virtual ~Network() = default;

  /// Queues a frame for the node. Thread-safe; never blocks. Drops the frame and returns false if
  /// the node is unreachable or its send queue is full. Drops due to a full queue are counted in
  /// the stats.
  virtual bool send(NodeId to, Channel channel, Port port, std::string frame) = 0;
  /// Like send(), but the frame may wait for flush(). So the frames of one round share a call.
  ///
  /// Urgency::tick is for small frames on the control channel. They may be delayed by up to
  /// timing::kNetworkTickMs on each node, because each separate packet wakes threads on both.
  virtual bool queue(NodeId to, Channel channel, Port port, std::string frame, gossip::Urgency) {
    return send(to, channel, port, std::move(frame));
  }
  /// Sends the frames that queue() has taken for the node. Thread-safe; never blocks.
  virtual void flush(NodeId /*to*/) {}
  bool send_soon(NodeId to, Port port, std::string frame) {
    return queue(to, Channel::control, port, std::move(frame), gossip::Urgency::tick);
  }
  /// True if all nodes answer and the bulk channels have been quiet for a second. In this mode,
  /// send_soon() delays frames twice as long, and listeners may call collect() half as often.
  /// Thread-safe.
  virtual bool in_idle_mode() const { return false; }
  /// Makes `actor` the receiver of the frames for `port`. Frames that arrive while a port has no
  /// listener are dropped.
  virtual void listen(Port port, caf::actor actor) = 0;
  /// Like listen(), but the actor polls for its frames. It must call collect() on each of its
  /// ticks, on PeerFrames, and before it handles a disconnect. The network wakes it, with an empty
  /// PeerFrames, only for urgent frames or a large backlog.
  virtual void listen_lazily(Port port, caf::actor actor) { listen(port, std::move(actor)); }
  /// Removes and returns, in order, the frames that have arrived for `port` since the last call.
  /// For actors that use listen_lazily().
  virtual std::vector<PeerFrames> collect(Port port) {
    static_cast<void>(port);
    return {};
  }
  /// Microseconds since `node` last answered, or UINT64_MAX if it is unreachable. A node is pinged
  /// after timing::kPingControlUs of silence. Only answers count, because other traffic does not
  /// prove that `node` hears us. The time that the distance explains is left out.
  virtual std::uint64_t silent_us(NodeId node) const = 0;
  /// The caller's own frames are those for `port`. Thread-safe.
  virtual LinkState link(NodeId /*node*/, Port /*port*/) const { return {}; }
  /// Declares that this node has permanently founded or joined `cluster`. Until then it talks to
  /// all nodes with the same `cluster.env` setting. Afterwards it disconnects from nodes of other
  /// clusters, and both sides log why. The default does nothing, because test networks hold only
  /// one cluster.
  virtual void set_cluster(std::uint64_t cluster) { static_cast<void>(cluster); }
  /// Tells the other nodes that this node's counter has advanced. They use the counter to detect
  /// whether this node later starts from an outdated data directory (gossip/counters.h).
  /// The same hello tells them that this node has the time.
  virtual void counted() {}
  /// Called when `node` was removed from the cluster. Ends all connections to it, and stops
  /// dialling its `endpoint`.
  virtual void forget(NodeId node, const std::string& endpoint) {
    static_cast<void>(node), static_cast<void>(endpoint);
  }
  /// Frees all that is kept for a node that is not connected. Unlike after forget(), it may return.
  virtual void release(NodeId /*node*/) {}
  /// True if `node` is reached only by way of a third node. Thread-safe.
  virtual bool is_relayed(NodeId /*node*/) const { return false; }
  /// Uses this context (actors/net/node_certificates.h) for new connections, and closes connections
  /// whose certificates it refuses. Requires: the network was opened with TLS.
  virtual void renew_tls(std::shared_ptr<ssl_ctx_st> context) { static_cast<void>(context); }
  /// The reason for the latest refusal by another node. Empty if there was none, or if a node has
  /// accepted us since. Thread-safe.
  virtual std::string refusal() const { return {}; }
  /// The names of the nodes, this one included, whose clocks precede the cluster's certificates.
  virtual std::set<std::string> early_nodes() const { return {}; }
  /// True if dialling this endpoint has reached this node itself. Thread-safe.
  virtual bool is_own(const std::string& /*endpoint*/) const { return false; }
  /// True if a peer has refused this node because an operator has removed this node. Thread-safe.
  virtual bool is_removed() const { return false; }
  /// The stats of each node that has been connected and was not removed. Thread-safe.
  virtual std::vector<PeerStats> stats() const { return {}; }
};

}  // namespace skald::actors
