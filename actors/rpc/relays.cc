#include "actors/rpc/relays.h"

#include <string>
#include <utility>

#include "actors/process/log.h"
#include "config/base/coding.h"
#include "kv/timing.h"

namespace skald::actors {
namespace {

/// A frame of Port::relay consists of one of these tags and a node id.
constexpr std::uint8_t kQuestion = 1;  // probes a path; the id is the relay's
constexpr std::uint8_t kAnswer = 2;    // answers a probe; the id is the relay's
/// Tells the destination that some of our relayed frames may have been lost. The id is the relay's.
/// It is followed by a number that identifies the loss (gossip::RelayPath::Step::gap).
constexpr std::uint8_t kGap = 3;
// Sent by a relay to tell the sender that frames may have been lost. The id is the destination of
// those frames. It is followed by the number 0.
constexpr std::uint8_t kLoss = 4;

std::string frame_of(std::uint8_t kind, NodeId node, std::uint64_t number = 0) {
  std::string frame;
  put_u8(frame, kind);
  put_be64(frame, node.value);
  if (kind >= kGap) put_be64(frame, number);
  return frame;
}

}  // namespace

std::vector<NodeId> Relays::tick(const Silence& nodes, std::uint64_t now_us) {
  std::vector<NodeId> neighbours;
  for (const auto& [node, silent_us] : nodes) {
    if (silent_us && *silent_us < timing::kRelayDoubtUs) neighbours.push_back(node);
  }
  std::erase_if(relays_, [&](const auto& one) {
    const bool is_gone = !nodes.contains(one.first);
    if (is_gone) send_queues_->set_way(one.first, {});
    return is_gone;
  });
  std::vector<NodeId> broken;
  for (const auto& [node, silent_us] : nodes) {
    gossip::RelayPath& relay = relays_[node];
    const gossip::RelayPath::Step step = relay.tick(silent_us, neighbours, now_us);
    for (const NodeId via : step.probes) send(node, via, frame_of(kQuestion, via));
    if (step.gap != 0) send(node, relay.via(), frame_of(kGap, relay.via(), step.gap));
    if (step.has_lost_frames) send_queues_->renew_way(node);
    if (step.is_broken) broken.push_back(node);
    if (!silent_us) set_way(node, relay.via());
  }
  return broken;
}

void Relays::relayed(NodeId node, NodeId via, std::optional<std::uint64_t> silent_us,
                     std::uint64_t now_us, const std::function<void()>& end_connection) {
  const auto relay = relays_.find(node);
  if (relay == relays_.end() || !relay->second.relayed(via, silent_us, now_us)) return;
  if (silent_us) end_connection();
  set_way(node, relay->second.via());
}

void Relays::set_way(NodeId node, NodeId via) const {
  if (!send_queues_->set_way(node, via)) return;
  if (via) {
    log_warning("cluster: no connection to node {:x}: it is reached by way of node {:x}",
                node.value, via.value);
  } else {
    log_warning("cluster: messages for node {:x} are no longer relayed", node.value);
  }
}

void Relays::send(NodeId node, NodeId via, std::string frame) const {
  const auto send_queue = send_queues_->find(via);
  if (send_queue) send_queue->pass_on(Channel::control, Port::relay, std::move(frame), node, {});
}

void Relays::hear(const PeerFrames& frames, std::uint64_t now_us) {
  for (const std::string& frame : frames.frames) hear(frames.from, frame, now_us);
}

void Relays::hear(NodeId from, const std::string& frame, std::uint64_t now_us) {
  Reader reader(frame);
  const std::uint8_t kind = reader.u8();
  const NodeId named{reader.be64()};
  const std::uint64_t number = kind >= kGap ? reader.be64() : 0;
  const auto send_queue = send_queues_->find(from);  // null: we are not trying to reach `from`
  if (!reader.done() || send_queue == nullptr || send_queues_->find(named) == nullptr) return;
  if (kind == kQuestion) return send(from, named, frame_of(kAnswer, named));
  const auto relay = relays_.find(kind == kLoss ? named : from);
  if (relay == relays_.end()) return;
  if (kind == kAnswer) {
    relay->second.answered(named, now_us);
    send_queue->set_heard(now_us);
  } else if (kind == kGap) {
    relay->second.heard_of_gap(number);
  } else if (kind == kLoss) {
    relay->second.lost_by(from, now_us);
  }
}

// -- acting as a relay

void Relays::pass_on(Channel channel, Port port, std::string frame, NodeId to, NodeId from) {
  const auto send_queue = send_queues_->find(to);
  if (send_queue == nullptr || !send_queue->pass_on(channel, port, std::move(frame), {}, from)) {
    unbroken_.erase({from, to});
    return;
  }
  if (unbroken_.contains({from, to})) return;
  // Tell the sender that frames may have been lost. Do so even for the first frame that we relay,
  // because this node may have lost frames before a restart.
  const auto back = send_queues_->find(from);
  if (back && back->pass_on(Channel::control, Port::relay, frame_of(kLoss, to), {}, {})) {
    unbroken_.insert({from, to});
  }
}

void Relays::connection_changed(NodeId node) {
  std::erase_if(unbroken_,
                [node](const auto& ends) { return ends.first == node || ends.second == node; });
}

}  // namespace skald::actors
