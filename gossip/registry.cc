#include "gossip/registry.h"

#include <algorithm>

#include "config/base/assert.h"

namespace skald::gossip {
namespace {

std::size_t size_of(const Entry& entry) {
  constexpr std::size_t kHead = 16;
  return entry.key.size() + entry.value.size() + kHead;
}

}  // namespace

Delta Registry::set(std::string_view key, std::string value) {
  Known& own = nodes_.at(self_);
  const auto known = own.entries.find(key);
  if (known != own.entries.end() && known->second.value == value) return {};
  SKALD_ASSERT(known != own.entries.end() || own.entries.size() < kEntriesMax);
  Delta delta{self_, own.newest, {{std::string(key), std::move(value), own.newest + 1}}};
  own.entries.insert_or_assign(std::string(key), delta.entries.front());
  ++own.newest;
  return delta;
}

/// Returns true if there is room for another node, evicting a forgotten node if necessary.
/// Forgotten nodes are only tombstones that keep gossip from bringing them back.
bool Registry::has_room() {
  if (nodes_.size() < kNodesMax) return true;
  const auto gone =
      std::ranges::find_if(nodes_, [](const auto& one) { return one.second.forgotten; });
  if (gone == nodes_.end()) return false;
  nodes_.erase(gone);
  return true;
}

Registry::Taken Registry::take(const Delta& delta) {
  if (delta.node == self_ || delta.entries.empty()) return Taken::nothing;
  const auto found = nodes_.find(delta.node);
  if (found == nodes_.end() && !has_room()) return Taken::nothing;
  const Version newest = found == nodes_.end() ? 0 : found->second.newest;
  if (delta.entries.back().version <= newest) return Taken::nothing;
  if (found != nodes_.end() && found->second.forgotten && delta.after > 0) {
    nodes_.erase(found);  // the node is back, so its older entries are needed again
    return Taken::gap;
  }
  if (delta.after > newest) return Taken::gap;
  Known& node = nodes_[delta.node];
  node.forgotten = false;
  for (const Entry& entry : delta.entries) {
    if (entry.version <= node.newest) continue;
    node.newest = entry.version;
    if (!node.entries.contains(entry.key) && node.entries.size() >= kEntriesMax) continue;
    node.entries.insert_or_assign(entry.key, entry);
  }
  return Taken::news;
}

Digest Registry::digest() const {
  Digest digest;
  for (const auto& [node, known] : nodes_) digest[node] = known.newest;
  return digest;
}

std::vector<Delta> Registry::missing_from(const Digest& theirs, std::size_t bytes_max) const {
  std::vector<Delta> missing;
  std::size_t bytes = 0;
  for (const auto& [node, known] : nodes_) {
    const auto there = theirs.find(node);
    const Version after = there == theirs.end() ? 0 : there->second;
    if (known.newest <= after || known.forgotten) continue;
    Delta delta{node, after, {}};
    for (const auto& [key, entry] : known.entries) {
      if (entry.version > after) delta.entries.push_back(entry);
    }
    std::ranges::sort(delta.entries, {}, &Entry::version);
    std::size_t fit = 0;
    while (fit < delta.entries.size() && (bytes == 0 || bytes < bytes_max)) {
      bytes += size_of(delta.entries[fit++]);
    }
    delta.entries.resize(fit);
    if (!delta.entries.empty()) missing.push_back(std::move(delta));
    if (bytes >= bytes_max) break;
  }
  return missing;
}

bool Registry::heard_digest(const Digest& theirs) {
  const auto there = theirs.find(self_);
  Known& own = nodes_.at(self_);
  if (there == theirs.end() || there->second <= own.newest) return false;
  own.newest = there->second;
  for (auto& [key, entry] : own.entries) entry.version = ++own.newest;
  return true;
}

const Entry* Registry::find(NodeId node, std::string_view key) const {
  const auto known = nodes_.find(node);
  if (known == nodes_.end()) return nullptr;
  const auto entry = known->second.entries.find(key);
  return entry == known->second.entries.end() ? nullptr : &entry->second;
}

std::vector<NodeId> Registry::nodes() const {
  std::vector<NodeId> all;
  for (const auto& [node, known] : nodes_) {
    if (!known.forgotten) all.push_back(node);
  }
  return all;
}

void Registry::forget(NodeId node) {
  const auto known = nodes_.find(node);
  if (known == nodes_.end() || node == self_) return;
  known->second.entries.clear();
  known->second.forgotten = true;
}

}  // namespace skald::gossip
