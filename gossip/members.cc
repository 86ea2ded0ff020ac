#include "gossip/members.h"

#include <vector>

#include "config/base/coding.h"
#include "gossip/guards.h"

namespace skald::gossip {
namespace {

/// Returns the live nodes: `self`, the nodes that it hears from, the nodes that they hear from, and
/// so on.
Nodes alive(NodeId self, const std::map<NodeId, Nodes>& hears) {
  Nodes alive = {self};
  std::vector<NodeId> to_ask = {self};
  while (!to_ask.empty()) {
    const auto says = hears.find(to_ask.back());
    to_ask.pop_back();
    if (says == hears.end()) continue;
    for (const NodeId heard : says->second) {
      if (alive.insert(heard).second && SKALD_GUARD(Guard::kHeardByOthers)) to_ask.push_back(heard);
    }
  }
  return alive;
}

}  // namespace

void Members::update(const std::map<NodeId, Nodes>& hears, std::uint64_t now_us) {
  const Nodes now = alive(self_, hears);
  for (auto& [node, heard] : heard_) heard.now = false;
  for (const NodeId node : now) heard_[node] = {now_us, true};
  for (const auto& [node, says] : hears) heard_.try_emplace(node, Heard{now_us, false});
}

std::uint64_t Members::silent_us(NodeId node, std::uint64_t now_us) const {
  const auto found = heard_.find(node);
  if (found == heard_.end()) return ~std::uint64_t{0};
  return found->second.now ? 0 : now_us - found->second.last_us;
}

std::string encode(const Nodes& nodes) {
  std::string bytes;
  for (const NodeId node : nodes) put_be64(bytes, node.value);
  return bytes;
}

Nodes decode_nodes(std::string_view bytes) {
  Nodes nodes;
  Reader reader(bytes);
  while (!reader.rest().empty()) nodes.insert(nodes.end(), NodeId{reader.be64()});
  return nodes;
}

}  // namespace skald::gossip
