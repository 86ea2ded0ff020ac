// The part of the cluster actor that drains nodes, because an operator says so.
//
// A drain is a setting of the cluster (gossip/settings.h), so every node knows it, and the drained
// one learns it again after a restart.
#include <spdlog/spdlog.h>

#include <charconv>

#include "actors/cluster/cluster_actor.h"
#include "config/base/hex.h"

namespace skald::actors {

namespace {

constexpr std::uint64_t kRateMax = 100'000;

/// Of the cluster's setting for a node. Its value is the rate.
std::string key_of(NodeId node) { return "drain." + hex_id(node.value); }

}  // namespace

std::uint32_t ClusterActor::drain_rate(NodeId node) const {
  std::uint32_t rate = broker::Drain::kOff;
  const std::string* setting = gossip_.settings().find(key_of(node));
  if (setting != nullptr) std::from_chars(setting->data(), setting->data() + setting->size(), rate);
  return rate;
}

/// The loops look at the rate, and the balancers at drains(). Whatever operators say, and whatever
/// happens to the other nodes, clients find one that takes them.
void ClusterActor::follow_drain() {
  const bool has_refuge = has_refuge_from(self_.node);
  const std::uint32_t rate = has_refuge ? drain_rate(self_.node) : broker::Drain::kOff;
  if (node_.drain_rate.exchange(rate) == rate) return;
  balanced_us_ = 0;
  if (rate == broker::Drain::kOff) {
    spdlog::warn("cluster: this node takes clients again: {}",
                 has_refuge ? "an operator has ended its drain" : "no other node could take them");
  } else {
    spdlog::warn(
        "cluster: an operator drains this node: it takes no new clients, and asks {} of "
        "its clients a second to leave",
        rate);
  }
}

/// Another node than `node` that can take its clients.
bool ClusterActor::has_refuge_from(NodeId node) const {
  const auto takes = [&](NodeId one) { return one != node && !drains(one) && !removals_.has(one); };
  const gossip::Nodes heard = members_heard();
  return takes(self_.node) || std::ranges::any_of(heard, takes);
}

admin::Answer ClusterActor::drain(const admin::DrainNode& command) {
  const auto peer = peers_.find(command.node);
  if (command.node != self_.node && (peer == peers_.end() || !is_member(peer->second))) {
    return admin::Refused{"there is no such node in this cluster"};
  }
  const std::string& name = command.node == self_.node ? self_.name : peer->second.says.name;
  if (command.on && command.rate > kRateMax) {
    return admin::Refused{"the rate is at most " + std::to_string(kRateMax) + " clients a second"};
  }
  if (command.on && !drains(command.node) && !has_refuge_from(command.node)) {
    return admin::Refused{"no other node could take the clients of " + name +
                          ": all others are silent, drained or being removed"};
  }
  const std::string value = command.on ? std::to_string(command.rate) : "";
  if (!gossip_.change(key_of(command.node), value, node_.clock.now_us())) {
    return admin::Refused{"the cluster has too many settings"};
  }
  talk();
  follow_drain();
  if (!command.on) return admin::Done{name + " takes clients"};
  const std::string rest = command.rate == 0
                               ? "; those that it has may stay"
                               : ", and asks " + value + " of its clients a second to leave";
  return admin::Done{name + " takes no new clients" + rest};
}

}  // namespace skald::actors
