#include "actors/rpc/detours.h"

#include <spdlog/spdlog.h>

#include <string>
#include <utility>

#include "config/base/coding.h"

namespace skald::actors {
namespace {

/// A frame of Port::detour: one of these, then the node in the middle.
constexpr std::uint8_t kQuestion = 1;
constexpr std::uint8_t kAnswer = 2;

std::string frame_of(std::uint8_t kind, NodeId via) {
  std::string frame;
  put_u8(frame, kind);
  put_be64(frame, via.value);
  return frame;
}

}  // namespace

std::vector<NodeId> Detours::tick(const Silence& nodes, std::uint64_t now_us) {
  std::vector<NodeId> neighbours;
  for (const auto& [node, silent_us] : nodes) {
    if (silent_us && *silent_us < gossip::Detour::kDoubtUs) neighbours.push_back(node);
  }
  std::erase_if(detours_, [&](const auto& one) {
    const bool is_gone = !nodes.contains(one.first);
    if (is_gone) lines_->set_way(one.first, {});
    return is_gone;
  });
  std::vector<NodeId> broken;
  for (const auto& [node, silent_us] : nodes) {
    gossip::Detour& detour = detours_[node];
    const gossip::Detour::Step step = detour.tick(silent_us, neighbours, now_us);
    for (const NodeId via : step.ask) ask(node, via);
    if (step.is_broken) broken.push_back(node);
    if (!silent_us) set_way(node, detour.via());
  }
  return broken;
}

void Detours::relayed(NodeId node, NodeId via, std::optional<std::uint64_t> silent_us,
                      std::uint64_t now_us, const std::function<void()>& end_connection) {
  const auto detour = detours_.find(node);
  if (detour == detours_.end() || !detour->second.relayed(via, silent_us, now_us)) return;
  if (silent_us) end_connection();
  set_way(node, detour->second.via());
}

void Detours::set_way(NodeId node, NodeId via) const {
  if (!lines_->set_way(node, via)) return;
  if (via) {
    spdlog::warn("cluster: no connection to node {:x}: it is reached by way of node {:x}",
                 node.value, via.value);
  } else {
    spdlog::warn("cluster: node {:x} is not reached by way of others any more", node.value);
  }
}

void Detours::ask(NodeId node, NodeId via) const {
  const auto line = lines_->find(via);
  if (line) line->pass_on(Channel::control, Port::detour, frame_of(kQuestion, via), node, {});
}

void Detours::hear(const PeerFrames& frames, std::uint64_t now_us) {
  const auto line = lines_->find(frames.from);
  if (line == nullptr) return;  // this node does not look for it
  for (const std::string& frame : frames.frames) {
    Reader reader(frame);
    const std::uint8_t kind = reader.u8();
    const NodeId via{reader.be64()};
    const auto way = lines_->find(via);
    if (!reader.done() || way == nullptr) continue;
    if (kind == kQuestion) {
      way->pass_on(Channel::control, Port::detour, frame_of(kAnswer, via), frames.from, {});
    } else if (const auto detour = detours_.find(frames.from); detour != detours_.end()) {
      detour->second.answered(via, now_us);
      line->set_heard(now_us);
    }
  }
}

}  // namespace skald::actors
