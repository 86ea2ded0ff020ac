// Detects an outdated data directory, such as a restored disk snapshot or a copy: the cluster has
// already seen a newer state of that node. Its replicas have forgotten votes and acks, so they must
// never vote again (Raft 5.2, 5.4.1; design.md section 6).
//
// Each data directory has a counter. The node increments it when it begins to serve, and then once
// a minute. The new value is synced to disk and then announced, and the other nodes remember the
// highest value that they have seen. Only a serving node increments its counter, so an outdated
// directory cannot catch up through repeated restarts.
//
// A pure value, sent in the handshake between nodes (Hello). It tracks at most kCountedMax nodes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <utility>

#include "config/base/ids.h"
#include "config/base/standing.h"

namespace skald::gossip {

inline constexpr std::size_t kCountedMax = 1000;

struct Counters {
  struct Seen {
    std::uint64_t count = 0;
    std::uint64_t process = 0;  ///< the Hello::process that first announced the count

    bool operator==(const Seen&) const = default;
  };

  std::uint64_t at_start = 0;  ///< the count at process start; 0 if the node announces none
  std::uint64_t count = 0;
  std::map<NodeId, Seen> seen;
  Standing standing = Standing::current;  ///< stored, but not sent

  bool operator==(const Counters&) const = default;

  /// Records the counters that `process` of `node` has announced.
  void learn(NodeId node, std::uint64_t process, const Counters& theirs) {
    if (seen.size() >= kCountedMax && !seen.contains(node)) return;
    Seen& known = seen[node];
    if (theirs.count > known.count) known = {theirs.count, process};
  }

  /// Takes over StoredCounters::announced(), but keeps what was learned since it was stored.
  void follow(Counters announced) {
    if (announced.standing == standing) announced.seen = std::move(seen);
    *this = std::move(announced);
  }

  /// True if `process` of `node` runs on an outdated data directory. That is the case if it started
  /// with a lower count than another run of the same node has announced.
  bool outdates(NodeId node, std::uint64_t process, const Counters& theirs) const {
    const auto known = seen.find(node);
    return theirs.at_start != 0 && known != seen.end() && known->second.process != process &&
           known->second.count > theirs.at_start;
  }
};

/// Tracks the counters stored in the data directory, and decides when to write them again.
class StoredCounters {
 public:
  explicit StoredCounters(Counters found) : stored_(std::move(found)) {
    stored_.at_start = stored_.count;
  }

  const Counters& get() const { return stored_; }
  /// The counters to announce. A node that is apart has none. So it is no witness, and the others
  /// let it gossip, which it needs for its permit and its problem.
  Counters announced() const {
    return standing_ == Standing::current ? stored_ : Counters{0, 0, {}, standing_};
  }
  /// Saves `known`, the current counters, and `standing` through `write` if they differ from the
  /// stored ones. First increments the count if `has_lease` is set and an increment is due. Returns
  /// true if announced() has news; announce it then. Call it several times a second. `write` must
  /// sync, and return false on failure.
  bool keep(Counters known, Standing standing, std::uint64_t now_us, bool has_lease,
            const std::function<bool(const Counters&)>& write);

 private:
  Counters stored_;
  Standing standing_ = stored_.standing;
  std::uint64_t count_at_us_ = 0;
  std::uint64_t retry_at_us_ = 0;  // when to retry a failed write
};

}  // namespace skald::gossip
