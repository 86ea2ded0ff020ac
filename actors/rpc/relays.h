// Ways by third nodes to those that this one is not connected to (gossip/relay_path.h): asks for
// them and tells the lines. It also passes frames on, as the third node of two others.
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

#include "actors/rpc/lines.h"
#include "actors/rpc/network.h"
#include "gossip/relay_path.h"

namespace skald::actors {

class Relays {
 public:
  /// Of a node: how long it has not answered over its connection; none: it is not connected.
  using Silence = std::map<NodeId, std::optional<std::uint64_t>>;

  explicit Relays(std::shared_ptr<Lines> lines) : lines_(std::move(lines)) {}

  /// Each kNetworkTickMs, with the nodes that this one may talk to. Returns those whose connection
  /// leads nowhere, though they answer by another way.
  std::vector<NodeId> tick(const Silence& nodes, std::uint64_t now_us);
  /// Questions of other nodes, and their answers.
  void hear(const PeerFrames& frames, std::uint64_t now_us);
  /// See gossip::RelayPath::relayed(). `end_connection` is called if the connection has to end.
  void relayed(NodeId node, NodeId via, std::optional<std::uint64_t> silent_us,
               std::uint64_t now_us, const std::function<void()>& end_connection);

  /// Passes a frame on that came from `from`, if there is a connection to `to` and its window has
  /// room. With the first one after a possible loss, `from` is told of that.
  void pass_on(Channel channel, Port port, std::string frame, NodeId to, NodeId from);
  /// Frames from or for `node` that were to be passed on may be lost.
  void connection_changed(NodeId node);

 private:
  void set_way(NodeId node, NodeId via) const;
  void send(NodeId node, NodeId via, std::string frame) const;
  void hear(NodeId from, const std::string& frame, std::uint64_t now_us);

  const std::shared_ptr<Lines> lines_;
  std::map<NodeId, gossip::RelayPath> relays_;
  /// (from, to), both connected: no frame was lost here since `from` was last told.
  std::set<std::pair<NodeId, NodeId>> unbroken_;
};

}  // namespace skald::actors
