// The entries that each node publishes about itself, eventually known to all nodes.
//
// Every node owns a few entries (a key and a value), which nobody else changes. Each change gets
// the next version of that node. So one number says how much is known of a node, and two nodes find
// out what the other one lacks by comparing such numbers ("Efficient Reconciliation and Flow
// Control for Anti-Entropy Protocols", van Renesse and others, 2008).
//
// Pure. Bounds: kNodesMax nodes, with kEntriesMax entries each; further ones are ignored.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "config/base/ids.h"

namespace skald::gossip {

/// The version of a node's entries, which grows with each change. It starts at the current time, so
/// it also grows across restarts.
using Version = std::uint64_t;

struct Entry {
  std::string key;
  std::string value;
  Version version = 0;

  bool operator==(const Entry&) const = default;
};

/// The entries of `node` that are newer than version `after`. If they do not all fit, the oldest
/// are sent first.
struct Delta {
  NodeId node;
  Version after = 0;
  std::vector<Entry> entries;  ///< sorted by version

  bool operator==(const Delta&) const = default;
};

/// The newest known version of each node.
using Digest = std::map<NodeId, Version>;

class Registry {
 public:
  static constexpr std::size_t kNodesMax = 1000;
  static constexpr std::size_t kEntriesMax = 64;

  /// This node's version numbers count up from `now_us` (node time), so that they exceed those of
  /// its previous run. If the clock was set back, heard_digest() raises them.
  Registry(NodeId self, std::uint64_t now_us) : self_(self) { nodes_[self].newest = now_us; }

  /// Changes an entry of this node. Returns the delta for the other nodes; empty if nothing
  /// changed.
  Delta set(std::string_view key, std::string value);

  enum class Taken : std::uint8_t {
    nothing,  ///< the delta was already known
    news,
    gap,  ///< older entries are missing: ask for them
  };
  Taken take(const Delta& delta);

  Digest digest() const;
  /// The entries that the sender of a digest lacks, up to about `bytes_max`. The rest follows when
  /// it asks again.
  std::vector<Delta> missing_from(const Digest& theirs, std::size_t bytes_max) const;
  /// Checks whether a peer knows a higher version of our own entries than we do. That happens if
  /// our clock was set back across a restart, and it would make peers ignore our changes. If so,
  /// renumbers our entries above that version and returns true.
  bool heard_digest(const Digest& theirs);

  /// Returns null if `node` has no such entry.
  const Entry* find(NodeId node, std::string_view key) const;
  /// The value of `key` for each of `nodes` that has one. Valid until the registry changes.
  std::map<NodeId, std::string_view> values(std::string_view key, const auto& nodes) const {
    std::map<NodeId, std::string_view> all;
    for (const NodeId node : nodes) {
      if (const Entry* entry = find(node, key)) all[node] = entry->value;
    }
    return all;
  }
  std::vector<NodeId> nodes() const;
  /// Forgets a node that has left permanently. Only a newer entry of that node brings it back.
  void forget(NodeId node);

 private:
  struct Known {
    Version newest = 0;
    std::map<std::string, Entry, std::less<>> entries;
    bool forgotten = false;
  };

  bool has_room();

  NodeId self_;
  std::map<NodeId, Known> nodes_;
};

}  // namespace skald::gossip
