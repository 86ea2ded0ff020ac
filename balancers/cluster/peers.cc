#include "balancers/cluster/peers.h"

#include <algorithm>
#include <utility>

#include "kv/timing.h"

namespace skald::cluster {

void Peers::set_connected(NodeId node, bool connected) {
  connected ? void(connected_.insert(node)) : void(connected_.erase(node));
  connected ? void(connected_us_[node] = environment_.now_us()) : void(connected_us_.erase(node));
}

bool Peers::hear(const Introduction& says) {
  if (peers_.size() >= kNodesMax && !peers_.contains(says.node)) return false;
  return std::exchange(peers_[says.node], {says, environment_.now_us()}).says != says;
}

void Peers::remember(const Introduction& member,
                     const std::function<bool(NodeId)>& may_have_replicas) {
  const KnownNode node{member.node, member.endpoint, member.name};
  if (std::ranges::count(members_, node) > 0) return;
  std::erase_if(members_, [&](const KnownNode& other) {
    const bool is_replaced = other.endpoint == node.endpoint && !is_heard(other.node);
    return other.node == node.node || (is_replaced && !may_have_replicas(other.node));
  });
  if (members_.size() >= kNodesMax) return;
  members_.push_back(node);
  ready_.news.members = members_;
}

bool Peers::forget(NodeId node) {
  peers_.erase(node);
  if (std::erase_if(members_, [node](const KnownNode& one) { return one.node == node; }) == 0) {
    return false;
  }
  ready_.news.members = members_;
  return true;
}

bool Peers::is_heard(NodeId node) const {
  return connected_.contains(node) && environment_.silent_us(node) < timing::kHeardUs;
}

bool Peers::is_member(NodeId node) const {
  const auto peer = peers_.find(node);
  return cluster_ && peer != peers_.end() && peer->second.says.cluster == cluster_;
}

gossip::Nodes Peers::members_heard() const {
  gossip::Nodes heard;
  for (const NodeId node : connected_) {
    if (is_member(node) && is_heard(node)) heard.insert(node);
  }
  return heard;
}

KnownNode Peers::find(NodeId node) const {
  if (const auto peer = peers_.find(node); peer != peers_.end()) {
    return {node, peer->second.says.endpoint, peer->second.says.name};
  }
  const auto member = std::ranges::find(members_, node, &KnownNode::node);
  return member == members_.end() ? KnownNode{node, {}, {}} : *member;
}

NodeId Peers::successor_of(NodeId node) const {
  const auto known = std::ranges::find(members_, node, &KnownNode::node);
  if (known == members_.end()) return {};
  for (const NodeId other : members_heard()) {
    if (other == node || peers_.at(other).says.endpoint != known->endpoint) continue;
    // A crashed node still looks alive for a second, so we may see two live nodes at one address.
    // Treat `other` as the successor only if it appeared after `node` last introduced itself.
    const std::uint64_t sign_us = is_heard(node) ? connected_us(other) : introduced_us(other);
    if (introduced_us(node) < sign_us) return other;
    // An introduction is dated only when a tick collects it, which may be after `other` connected.
    // So also ask when the connection to `node` last received anything.
    if (is_heard(node) && environment_.now_us() < sign_us + environment_.silent_us(node))
      return other;
  }
  return {};
}

std::uint64_t Peers::introduced_us(NodeId node) const {
  const auto peer = peers_.find(node);
  return peer == peers_.end() ? 0 : peer->second.heard_us;
}

bool Peers::is_heard_at(const std::string& endpoint) const {
  return std::ranges::any_of(peers_, [&](const auto& peer) {
    return peer.second.says.endpoint == endpoint && is_heard(peer.first);
  });
}

}  // namespace skald::cluster
