// How one node reaches the others: encoded frames over connections that may break.
//
// A frame is the bytes of one Cap'n Proto message, encoded by the thread where it arises and
// decoded by the actor that it is for; the RPC thread in between only carries it. Every pair of
// nodes has two connections, one for each Channel, so that a snapshot delays no heartbeat. Where
// none can be made, frames go by way of a third node that reaches both (gossip/relay_path.h).
//
// The promise: frames to one node on one channel arrive in the order of send(), each at most once,
// while the connection lasts. A break loses frames without a word, and a stopped process swallows
// them. So an actor that needs more (Raft, delivery channels, routers) repeats on its own.
#pragma once

#include <caf/actor.hpp>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "actors/rpc/peer_stats.h"
#include "config/base/ids.h"

struct ssl_ctx_st;  // OpenSSL's SSL_CTX

namespace skald::actors {

enum class Channel : std::uint8_t {
  control,  ///< gossip, votes, heartbeats, leases: small, never behind large things
  bulk,     ///< appends, snapshots, requests, deliveries
};

/// The actor of the receiving node that a frame is for. Numbers are on the wire, for good.
enum class Port : std::uint16_t {
  cluster = 1,       ///< introductions of nodes
  dist_store = 2,    ///< range::Packet, requests and replies of the dist ranges
  inbox_store = 3,   ///< the same of the inbox ranges
  retain_store = 4,  ///< the same of the retain range
  gossip = 5,        ///< within a cluster: gossip/gossip.h
  relay = 6,         ///< the network itself: is there a way by a third node?
  admin = 7,         ///< questions of operators that all nodes are asked
  loops = 16,        ///< and above: see port_of_loop
};

/// Publishes for clients of the other node, and their answers: each loop has its delivery channels
/// (mqtt/wire/delivery_channel.h) and talks to the loop of the same number, modulo how many there
/// are.
constexpr Port port_of_loop(std::uint16_t channel) {
  return static_cast<Port>(static_cast<std::uint16_t>(Port::loops) + channel);
}
inline constexpr std::uint16_t kDeliveryChannels = 64;

/// Network -> the actor that listens on `port`: frames from one node, in order; or none, see
/// Network::listen_lazily().
struct PeerFrames {
  NodeId from;
  Port port = Port::cluster;
  std::vector<std::string> frames;
  /// Dies with the message. Until then its bytes count for the window of the sender, so that no
  /// mailbox grows beyond that.
  std::shared_ptr<const void> receipt = nullptr;
};

/// Network -> every listening actor: `node` can be reached from now on, or not any more. Frames
/// that were under way before may be lost; when another way is taken, or a relay has lost frames,
/// both come at once. A stopped process breaks nothing at first: see silent_us(). An actor that
/// begins to listen is told of the nodes that can be reached already.
struct PeerChanged {
  NodeId node;
  bool connected = false;
};

class Network {
 public:
  virtual ~Network() = default;

  /// From any thread, never blocks. False: the node is not connected, or too many bytes wait for it
  /// already (counted); then nothing was taken.
  virtual bool send(NodeId to, Channel channel, Port port, std::string frame) = 0;
  /// The same for a small frame that may wait: up to 100 ms, until it leaves with others, and as
  /// long at the other node. Each message by itself wakes threads on both.
  virtual bool send_soon(NodeId to, Port port, std::string frame) {
    return send(to, Channel::control, port, std::move(frame));
  }
  /// All nodes answer, and for a second no bulk came or left. Then frames of send_soon() wait
  /// twice as long, and a lazy listener may collect half as often. Any thread.
  virtual bool in_idle_mode() const { return false; }
  /// From now on frames for `port` go to `actor`; those that came before are dropped.
  virtual void listen(Port port, caf::actor actor) = 0;
  /// The same for an actor that calls collect() every 100 ms, and when it gets PeerFrames or
  /// PeerChanged. It gets PeerFrames, with nothing in them, only for frames that may not wait.
  virtual void listen_lazily(Port port, caf::actor actor) { listen(port, std::move(actor)); }
  /// The frames for the lazy listener on `port` since its last collect(), in order.
  virtual std::vector<PeerFrames> collect(Port port) {
    static_cast<void>(port);
    return {};
  }
  /// How long `node` has not answered, in microseconds; ~0 when it cannot be reached. It is asked
  /// every 100 ms. (That something comes from it does not show that it hears this node.)
  virtual std::uint64_t silent_us(NodeId node) const = 0;
  /// This node has founded or joined `cluster`, and keeps it. Until this is said it talks to all
  /// nodes of its env; afterwards not to those that have said another cluster: connections to them
  /// end, and the log of both tells why. (Networks of tests hold one cluster.)
  virtual void set_cluster(std::uint64_t cluster) { static_cast<void>(cluster); }
  /// The counter of this node's data directory has gone up: the other nodes are told.
  virtual void counted() {}
  /// `node` was removed from the cluster: from now on there is no connection to it, and `endpoint`,
  /// where it was, is not called.
  virtual void forget(NodeId node, const std::string& endpoint) {
    static_cast<void>(node), static_cast<void>(endpoint);
  }
  /// New connections use this context (actors/net/node_certificates.h), and those to nodes whose
  /// certificates it refuses end. Requires: the network was opened with TLS.
  virtual void renew_tls(std::shared_ptr<ssl_ctx_st> context) { static_cast<void>(context); }
  /// Why the last node that refused to talk did so; empty: none has, or another one talks. Any
  /// thread.
  virtual std::string refusal() const { return {}; }
  /// A call to this endpoint has reached this very node. Any thread.
  virtual bool is_own(const std::string& /*endpoint*/) const { return false; }
  /// A node has refused this one because an operator has removed it. Any thread.
  virtual bool is_removed() const { return false; }
  /// One for each node that was ever connected. Any thread.
  virtual std::vector<PeerStats> stats() const { return {}; }
};

}  // namespace skald::actors
