// Tells a data directory that is older than what the cluster has seen of its node: a snapshot of a
// disk that was rolled back, or a copy. Its replicas have forgotten votes and acks, so they must
// never vote again (Raft 5.2, 5.4.1; design.md section 6).
//
// A counter in each directory goes up when its node begins to serve, and each minute from then on.
// It is synced before it is told, and every node keeps the highest that each other one has told. A
// node that does not serve does not count, so an outdated directory cannot catch up by restarts.
//
// A pure value, and a part of the hello. Bound: kCountedMax nodes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>

#include "config/base/ids.h"

namespace skald::gossip {

inline constexpr std::size_t kCountedMax = 1000;

struct Counters {
  struct Seen {
    std::uint64_t count = 0;
    std::uint64_t process = 0;  ///< that told it first (Hello::process)

    bool operator==(const Seen&) const = default;
  };

  std::uint64_t at_start = 0;  ///< as this process found it; 0: its release does not count
  std::uint64_t count = 0;
  std::map<NodeId, Seen> seen;

  bool operator==(const Counters&) const = default;

  /// `process` of `node` has told `theirs`.
  void learn(NodeId node, std::uint64_t process, const Counters& theirs) {
    if (seen.size() >= kCountedMax && !seen.contains(node)) return;
    Seen& known = seen[node];
    if (theirs.count > known.count) known = {theirs.count, process};
  }

  /// Another process of `node` has counted further than the directory that `process` began with.
  bool outdates(NodeId node, std::uint64_t process, const Counters& theirs) const {
    const auto known = seen.find(node);
    return theirs.at_start != 0 && known != seen.end() && known->second.process != process &&
           known->second.count > theirs.at_start;
  }
};

}  // namespace skald::gossip
