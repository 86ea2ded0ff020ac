// The state that the node's threads share with the RPC thread: the send queues (SendQueue) for each
// other node, and the actor that listens on each port.
#pragma once

#include <array>
#include <atomic>
#include <caf/actor.hpp>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <shared_mutex>
#include <string>
#include <utility>
#include <vector>

#include "actors/rpc/send_queue.h"
#include "actors/state/network.h"

namespace skald::actors {

class SendQueues {
 public:
  /// The maximum number of other nodes. Any further nodes are refused.
  static constexpr std::size_t kMaxNodes = 1000;

  explicit SendQueues(const std::array<std::uint64_t, kChannels>& windows) : windows_(windows) {}

  // Any thread may call the following functions.

  /// Returns null if there is no SendQueue for the node.
  std::shared_ptr<SendQueue> find(NodeId node) const;
  void listen(Port port, caf::actor actor, bool lazily = false);
  /// See Network::collect().
  std::vector<PeerFrames> collect(Port port);
  /// Like find(), but creates a missing SendQueue, which makes the RPC thread look for a way to
  /// reach the node.
  std::shared_ptr<SendQueue> want(NodeId node);
  std::vector<PeerStats> stats() const;
  std::string refusal() const;
  std::set<std::string> early_nodes() const;
  bool is_own(const std::string& endpoint) const;
  bool is_removed() const { return is_removed_; }
  /// Total size of the received frames that were passed to actors, but are not handled yet.
  std::uint64_t unhandled_bytes() const { return unhandled_->load(std::memory_order_relaxed); }

  // Only the RPC thread may call the following functions.

  /// Returns the node's SendQueue, creating it if necessary. Returns null if there are too many
  /// nodes, or if forget() was called for this node.
  std::shared_ptr<SendQueue> make(NodeId node);
  /// Passes frames to the port's listener, or drops them if there is none. Only a listener that
  /// polls collect() is spared a wake for those that are not urgent.
  void deliver(NodeId from, Port port, std::vector<std::string> frames,
               gossip::Urgency urgency = gossip::Urgency::now);
  /// Updates the queue and notifies all listeners.
  void set_connected(SendQueue& send_queue, const PeerChanged& change, const std::string& name);
  /// Makes `via` the relay for `node`; 0 means no relay. If the relay has changed, notifies all
  /// listeners and returns true.
  bool set_way(NodeId node, NodeId via);
  /// Called when the relay to `node` has lost frames. Notifies all listeners as if the relay had
  /// changed.
  void renew_way(NodeId node);
  std::vector<std::pair<NodeId, std::shared_ptr<SendQueue>>> all() const;
  void release_listeners();
  /// Forgets the node, including its stats.
  void forget(NodeId node);
  /// Likewise, but make() accepts the node again.
  void release(NodeId node);
  void set_refusal(std::string reason);
  /// Lists the node in early_nodes() for that long. Bound: ten nodes.
  void add_early(const std::string& name, std::uint64_t for_us);
  void add_own(const std::string& endpoint);
  void set_removed() { is_removed_ = true; }

 private:
  /// Frames that wait for a lazy listener, which is an actor that polls collect().
  struct Backlog {
    std::mutex mutex;
    std::vector<PeerFrames> frames;
    bool told = false;  // the listener has been woken for these frames
  };
  struct Listener {
    caf::actor actor;
    std::shared_ptr<Backlog> backlog;  // null unless the listener polls collect()
  };

  Listener listener(Port port) const;

  const std::array<std::uint64_t, kChannels> windows_;
  std::shared_ptr<std::atomic<std::uint64_t>> unhandled_ =
      std::make_shared<std::atomic<std::uint64_t>>(0);
  std::atomic<bool> is_removed_{false};
  mutable std::shared_mutex mutex_;  // guards all members below
  std::map<NodeId, std::shared_ptr<SendQueue>> send_queues_;
  std::set<NodeId> forgotten_;
  std::map<Port, Listener> listeners_;
  std::set<std::string> own_;  // endpoints that lead to this node
  std::string refusal_;
  std::map<std::string, std::uint64_t> early_until_us_;
};

}  // namespace skald::actors
