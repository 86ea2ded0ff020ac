// An in-process network between the nodes of a test. Frames arrive at once and in order, unless the
// test holds them back or unplugs a node.
#pragma once

#include <algorithm>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "actors/loop/envelope.h"
#include "actors/state/network.h"

namespace skald::actors {

class LocalNetwork;

/// Passes frames between the LocalNetwork objects of a test, and must outlive them. Thread-safe.
class LocalSwitch {
 public:
  /// Cuts `node` off in both directions.
  void unplug(NodeId node);

  /// Holds back the frames passed to send_soon() until release(). Urgent frames, those passed to
  /// send(), are still delivered, and are recorded.
  void hold();
  bool holds_one_for(Port port);
  /// Delivers the held frames. Returns the urgent frames that were delivered since hold().
  std::vector<std::string> release();

 private:
  friend class LocalNetwork;
  using Ports = std::map<Port, caf::actor>;

  struct Frame {
    NodeId from;
    NodeId to;
    Port port;
    std::string bytes;
  };

  void tell(NodeId to, NodeId about, bool connected);  // requires: mutex_
  bool deliver(Frame frame);                           // requires: mutex_

  std::mutex mutex_;
  bool holds_ = false;              // guarded by mutex_
  std::vector<Frame> held_;         // guarded by mutex_
  std::vector<std::string> hasty_;  // urgent frames sent since hold(); guarded by mutex_
  std::map<NodeId, Ports> nodes_;   // guarded by mutex_
};

class LocalNetwork final : public Network {
 public:
  LocalNetwork(LocalSwitch& local_switch, NodeId self) : local_switch_(local_switch), self_(self) {
    const std::lock_guard lock(local_switch_.mutex_);
    local_switch_.nodes_[self_];
    for (const auto& [node, ports] : local_switch_.nodes_) {
      if (node != self_) local_switch_.tell(node, self_, true);
    }
  }
  ~LocalNetwork() override { local_switch_.unplug(self_); }

  bool send(NodeId to, Channel, Port port, std::string frame) override {
    const std::lock_guard lock(local_switch_.mutex_);
    if (local_switch_.holds_) local_switch_.hasty_.push_back(frame);
    return local_switch_.deliver({self_, to, port, std::move(frame)});
  }

  bool queue(NodeId to, Channel channel, Port port, std::string frame,
             gossip::Urgency urgency) override {
    if (urgency != gossip::Urgency::tick) return send(to, channel, port, std::move(frame));
    const std::lock_guard lock(local_switch_.mutex_);
    if (!local_switch_.holds_) return local_switch_.deliver({self_, to, port, std::move(frame)});
    local_switch_.held_.push_back({self_, to, port, std::move(frame)});
    return true;
  }

  void listen(Port port, caf::actor actor) override {
    const std::lock_guard lock(local_switch_.mutex_);
    local_switch_.nodes_[self_][port] = actor;
    for (const auto& [node, ports] : local_switch_.nodes_) {
      if (node != self_) send_to(actor, PeerChanged{node, true});
    }
  }

  std::uint64_t silent_us(NodeId node) const override {
    const std::lock_guard lock(local_switch_.mutex_);
    return local_switch_.nodes_.contains(node) ? 0 : ~std::uint64_t{0};
  }

 private:
  LocalSwitch& local_switch_;
  const NodeId self_;
};

inline void LocalSwitch::tell(NodeId to, NodeId about, bool connected) {
  for (const auto& [port, actor] : nodes_[to]) {
    send_to(actor, PeerChanged{about, connected});
  }
}

inline bool LocalSwitch::deliver(Frame frame) {
  const auto node = nodes_.find(frame.to);
  if (node == nodes_.end() || !nodes_.contains(frame.from)) return false;
  const auto actor = node->second.find(frame.port);
  if (actor == node->second.end()) return true;  // the receiver drops the frame
  std::vector<std::string> frames;
  frames.push_back(std::move(frame.bytes));
  send_to(actor->second, PeerFrames{frame.from, frame.port, std::move(frames)});
  return true;
}

inline void LocalSwitch::hold() {
  const std::lock_guard lock(mutex_);
  holds_ = true;
}

inline bool LocalSwitch::holds_one_for(Port port) {
  const std::lock_guard lock(mutex_);
  return std::any_of(held_.begin(), held_.end(),
                     [port](const Frame& frame) { return frame.port == port; });
}

inline std::vector<std::string> LocalSwitch::release() {
  const std::lock_guard lock(mutex_);
  holds_ = false;
  for (Frame& frame : std::exchange(held_, {})) deliver(std::move(frame));
  return std::exchange(hasty_, {});
}

inline void LocalSwitch::unplug(NodeId node) {
  const std::lock_guard lock(mutex_);
  if (nodes_.erase(node) == 0) return;
  for (const auto& [other, ports] : nodes_) tell(other, node, false);
}

}  // namespace skald::actors
