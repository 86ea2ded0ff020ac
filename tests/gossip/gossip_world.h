// Simulates gossiping nodes on one thread, in virtual time. Links can delay messages, lose them, or
// break.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "config/base/random.h"
#include "gossip/gossip.h"

namespace skald::gossip {

class World {
 public:
  static constexpr std::uint64_t kStepUs = 100'000;

  World(std::size_t nodes, std::uint64_t seed) : random_(seed) {
    for (std::size_t i = 0; i < nodes; ++i) add();
  }

  NodeId add() {
    const NodeId node{nodes_.size() + 1};
    nodes_.push_back({Gossip(node, now_us_, random_.fork()), true, {}});
    return node;
  }
  Gossip& at(NodeId node) { return nodes_.at(node.value - 1).gossip; }
  void kill(NodeId node) { nodes_.at(node.value - 1).alive = false; }
  void cut(NodeId a, NodeId b) { cuts_.insert({std::min(a, b), std::max(a, b)}); }
  void heal() { cuts_.clear(); }
  bool is_cut(NodeId a, NodeId b) const { return cuts_.contains({std::min(a, b), std::max(a, b)}); }
  void set_loss(std::uint64_t per_cent) { loss_ = per_cent; }

  std::uint64_t now_us() const { return now_us_; }
  std::uint64_t bytes() const { return bytes_; }
  std::vector<NodeId> alive() const {
    std::vector<NodeId> all;
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
      if (nodes_[i].alive) all.push_back(NodeId{i + 1});
    }
    return all;
  }

  /// Advances the time by 0.1 s. Delivers the messages of the previous step in the order in which
  /// they were sent, and then ticks each live node.
  void step() {
    now_us_ += kStepUs;
    for (auto& [way, message] : std::exchange(under_way_, {})) {
      if (nodes_.at(way.second.value - 1).alive) at(way.second).receive(way.first, message);
    }
    for (const NodeId node : alive()) {
      at(node).tick(hears(node), now_us_);
      for (Outgoing& one : at(node).take_ready().messages)
        send(node, one.to, std::move(one.message));
    }
  }
  void run(std::uint64_t us) {
    for (const std::uint64_t end = now_us_ + us; now_us_ < end;) step();
  }

 private:
  struct Node {
    Gossip gossip;
    bool alive = true;
    std::map<NodeId, std::uint64_t> heard_us;
  };

  bool arrives(NodeId from, NodeId to) { return !is_cut(from, to) && !random_.chance(loss_, 100); }

  /// Simulates a ping to `node` from every other live node. Returns the nodes that it has heard
  /// within the last second.
  Nodes hears(NodeId node) {
    constexpr std::uint64_t kRecentlyUs = 1'000'000;
    Nodes heard;
    std::map<NodeId, std::uint64_t>& heard_us = nodes_.at(node.value - 1).heard_us;
    for (const NodeId other : alive()) {
      if (other != node && arrives(other, node)) heard_us[other] = now_us_;
    }
    for (const auto& [other, us] : heard_us) {
      if (now_us_ - us < kRecentlyUs) heard.insert(other);
    }
    return heard;
  }

  void send(NodeId from, NodeId to, Message message) {
    constexpr std::size_t kHead = 32;
    constexpr std::size_t kPerNode = 16;
    bytes_ += kHead + kPerNode * message.digest.size();
    for (const Delta& delta : message.deltas) {
      for (const Entry& entry : delta.entries) {
        bytes_ += kPerNode + entry.key.size() + entry.value.size();
      }
    }
    if (arrives(from, to)) under_way_.emplace_back(std::pair(from, to), std::move(message));
  }

  Random random_;
  std::uint64_t now_us_ = 1'000'000'000;
  std::uint64_t loss_ = 0;
  std::uint64_t bytes_ = 0;
  std::deque<Node> nodes_;
  std::set<std::pair<NodeId, NodeId>> cuts_;
  std::vector<std::pair<std::pair<NodeId, NodeId>, Message>> under_way_;
};

}  // namespace skald::gossip
