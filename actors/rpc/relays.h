// Finds a relay for each node that we cannot reach directly (gossip/relay_path.h), and routes that
// node's frames through it. Also relays frames between other nodes.
//
// Owned by the connection manager and used on the RPC thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "actors/rpc/send_queues.h"
#include "actors/state/network.h"
#include "gossip/relay_path.h"

namespace skald::actors {

class Relays {
 public:
  /// For each node, the time since it last answered directly; nullopt if it is not connected.
  using Silence = std::map<NodeId, std::optional<std::uint64_t>>;

  explicit Relays(std::shared_ptr<SendQueues> send_queues) : send_queues_(std::move(send_queues)) {}

  /// Probes and chooses relays. Call it every kNetworkTickMs with the nodes that we may talk to.
  /// Returns the nodes that answer through a relay but not directly; the caller should close their
  /// direct connections.
  std::vector<NodeId> tick(const Silence& nodes, std::uint64_t now_us);
  /// Handles the frames of Port::relay: path probes, their answers, and notices of lost frames.
  void hear(const PeerFrames& frames, std::uint64_t now_us);
  /// Called when frames from `node` have arrived through the relay `via` (see
  /// gossip::RelayPath::relayed()). Calls `end_connection` if the direct connection to `node` has
  /// to be closed.
  void relayed(NodeId node, NodeId via, std::optional<std::uint64_t> silent_us,
               std::uint64_t now_us, const std::function<void()>& end_connection);

  /// Relays a frame from the node `from` to the node `to`, provided that `to` is connected and its
  /// send queue has room. If earlier frames may have been lost, also notifies `from`.
  void pass_on(Channel channel, Port port, std::string frame, NodeId to, NodeId from);
  /// Notes that relayed frames from or to `node` may have been lost.
  void connection_changed(NodeId node);

 private:
  void set_way(NodeId node, NodeId via) const;
  void send(NodeId node, NodeId via, std::string frame) const;
  void hear(NodeId from, const std::string& frame, std::uint64_t now_us);

  const std::shared_ptr<SendQueues> send_queues_;
  std::map<NodeId, gossip::RelayPath> relays_;
  /// The (from, to) pairs that have lost no frame here since our last loss notice to `from`. When
  /// we relay a frame for a pair that is not in this set, we send a notice and add the pair.
  std::set<std::pair<NodeId, NodeId>> unbroken_;
};

}  // namespace skald::actors
