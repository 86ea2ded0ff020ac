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
#include <functional>
#include <map>
#include <utility>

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

/// The counters as the data directory has them, and when they are written again.
class StoredCounters {
 public:
  explicit StoredCounters(Counters found) : stored_(std::move(found)) {
    stored_.at_start = stored_.count;
  }

  const Counters& get() const { return stored_; }
  /// Call it several times a second, with what the node has learnt. `write` syncs, and returns
  /// false if that fails. True: the count has gone up, and the other nodes are to be told.
  bool keep(Counters known, std::uint64_t now_us, bool has_lease,
            const std::function<bool(const Counters&)>& write);

 private:
  Counters stored_;
  std::uint64_t count_at_us_ = 0;
  std::uint64_t retry_at_us_ = 0;  // after a write that failed
};

}  // namespace skald::gossip
