// Everything known about the stores of one kind: their ranges, and where the replicas are. Routers
// and balancers read it.
//
// A pure value that merges the stores' announcements. Merging is idempotent and independent of
// order, because the newest information always wins:
// * Ranges are compared by epoch (route::RouteTable).
// * Leaders are compared by term.
// * Announcements of the same store are compared by version.
// Announcements do not say whether a store is alive; gossip membership tracks that.
//
// It holds at most kStoresMax stores and route::kRangesMax ranges. Further ones are ignored.
#pragma once

#include <bit>
#include <cstdint>
#include <map>
#include <set>
#include <string_view>
#include <vector>

#include "kv/route/route_table.h"

namespace skald::landscape {

inline constexpr std::size_t kStoresMax = 10'000;

/// Bytes of disk and of memory.
struct Size {
  std::uint64_t disk = 0;
  std::uint64_t memory = 0;
};
inline constexpr Size kUnknownRoom{std::uint64_t{1} << 56, std::uint64_t{1} << 56};

/// The size and load of each replica of a range. Only inbox ranges announce them.
struct Weight {
  Size size{};  ///< without garbage
  std::uint64_t operations_per_s = 0;
};

/// Keeps the four highest bits of a measurement, because each change is sent to all nodes.
constexpr std::uint64_t rounded(std::uint64_t amount) {
  return amount < 16 ? amount : amount - amount % (std::bit_floor(amount) / 8);
}

enum class Condition : std::uint8_t {
  sound,
  damaged,   ///< some file of its node is
  log_only,  ///< its data has failed by damage: its replicas vote and ack, but apply nothing
};

/// A hash of all records of one replica (kv/host/digests.h).
struct Digest {
  RangeId range;
  std::uint64_t scrub_ms = 0;  ///< host::ScrubOrder::since_ms
  std::uint64_t index = 0;     ///< of the mark in the log
  std::uint32_t hash = 0;
  std::vector<range::StoreId>
      holders{};  ///< only if it leads: the stores that have synced the mark
};

/// A store's announcement about itself. `version` grows with each one, also over restarts.
struct StoreAnnouncement {
  range::StoreId store;
  NodeId node;
  std::uint64_t version = 0;
  /// True if the store's replicas have caught up with their leaders (see host::CatchUp).
  bool has_caught_up = false;
  /// True if the store's disk is slow (see range::SlowDisk), or if its writes fail.
  bool has_slow_disk = false;
  struct Replica {
    range::Descriptor descriptor;
    bool leads = false;
    std::uint64_t term = 0;  ///< Raft term
    Weight weight{};         ///< only if it leads
  };
  std::vector<Replica> replicas;
  std::vector<RangeId> empty;  ///< ranges whose replica awaits its first snapshot
  /// How much the store has lately written to its logs, rounded down. Followers write as much as
  /// leaders, so this does not change when a leader moves.
  std::uint32_t logged_mib_per_s = 0;
  Size free = kUnknownRoom;  ///< the room of its node
  Condition condition = Condition::sound;
  std::uint64_t scrubbed_ms = 0;  ///< it takes no more digests for scrubs up to this one
  std::vector<Digest> digests{};
};

struct StoreView {
  /// The store's latest announcement. Its list of replicas is not kept here, but merged into the
  /// ranges.
  StoreAnnouncement last;
  std::set<RangeId> holds;  ///< ranges of which the store has a replica, even an empty one
};

struct RangeView {
  range::StoreId leader;   ///< the store that claims to lead the range; 0 if none does
  std::uint64_t term = 0;  ///< the newest term in which a store claimed to lead
  Weight weight{};         ///< by the latest leader
};

class Landscape {
 public:
  /// Merges the announcement. Returns false if it is ignored, because it is not newer than the
  /// store's previous one or because kStoresMax is reached.
  bool announce(const StoreAnnouncement& announcement);
  /// Learns a descriptor from another source, such as a stale-epoch reply.
  bool learn(const range::Descriptor& descriptor);
  /// Removes a store that has left for good.
  void forget(range::StoreId store);

  /// The range that serves this key; null if none is known.
  const range::Descriptor* find(std::string_view key) const { return routes_.find(key); }
  const route::RouteTable& routes() const { return routes_; }
  const RangeView* view(RangeId range) const;
  const StoreView* store(range::StoreId store) const;
  const std::map<range::StoreId, StoreView>& stores() const { return stores_; }

 private:
  route::RouteTable routes_;
  std::map<RangeId, RangeView> views_;
  std::map<range::StoreId, StoreView> stores_;
};

}  // namespace skald::landscape
