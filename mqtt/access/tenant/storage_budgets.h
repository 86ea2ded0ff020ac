// A node's two budgets of stored state, disk above the reserve and memory, and each tenant's room
// in them (share.h; docs/guides/room.md).
//
// Replicas and loops charge what they hold (cost.h). Free disk is measured, because other programs
// and garbage use it, too. Nodes report their budgets to each other, and a tenant has the room of
// the node on which it has least. An absent node must later store what it misses, so its last
// report counts for a while, together with all growth since.
//
// The reports also list the large backlogs of sessions and groups. So every loop of the cluster
// knows which of them have reached their share, without asking.
//
// One for each node. It has no lock; a shell with threads overrides the virtual functions. It keeps
// an entry for each tenant that was charged, and the last report of each other node.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "config/base/ids.h"
#include "config/base/notice.h"
#include "config/base/release.h"
#include "mqtt/access/tenant/cost.h"
#include "mqtt/access/tenant/share.h"

namespace skald::tenant {

/// How much more a tenant may store.
struct Room {
  Amount share;
  /// What the tenant may add before measurements and reports have caught up with its growth. That
  /// takes under a second. It is then `share` and a quarter of the allowance, so that a tenant does
  /// not crawl towards its limit.
  Amount certain;
  /// What is left of the small allowance beyond the share, by which a full tenant can drain.
  Amount allowance;
  bool is_in_reserve = false;  ///< on some node, new writes go into the disk's reserve
  bool is_behind = false;      ///< on some node, writes outrun flushes or compactions
  Amount held{};               ///< by the tenant, on the node where that is most

  struct Full {
    std::string inbox;  ///< the name of a session or group in the inbox ranges
    std::uint64_t percent = 0;
    Amount cost{};
  };
  /// The backlogs that have reached their share. Only for Place::inboxes.
  std::vector<Full> full{};

  /// How much of its share a backlog uses. Shares shrink as their tenant fills up, but never below
  /// a twentieth of what it holds: many small backlogs are the tenant's fault.
  std::uint64_t percent_used_by(Amount backlog) const;
};

/// Sessions and queues are on the nodes with inbox replicas. Routes and retained messages are on
/// all nodes.
enum class Place : std::uint8_t { inboxes, everywhere };

class StorageBudgets {
 public:
  /// The key of the reports in the gossip registry.
  static constexpr std::string_view kGossipKey = "room";
  static constexpr std::uint64_t kUnlimited = std::uint64_t{1} << 56;

  /// An absent node counts for this many calls of measure(), which is 15 minutes.
  static constexpr std::uint32_t kAbsenceMax = 15 * 60 * 5;

  /// The state of this node.
  struct Measurement {
    std::string name{};
    /// Bytes above the reserve. Absent without a data directory: records then count as memory.
    std::optional<std::uint64_t> free_disk = kUnlimited;
    std::uint64_t memory = kUnlimited;  ///< the size of that budget
    /// False while the node is drained or its disk refuses writes. It then limits no other node.
    bool works = true;
    bool is_in_reserve = false;          ///< host::DiskRoom::is_full()
    std::uint32_t level = kOldestLevel;  ///< of the cluster
  };
  /// By tenant and inbox.
  using Backlogs = std::map<std::pair<std::string, std::string>, Amount>;
  struct NodeBudgets {
    std::string name{};
    bool has_inboxes = false;
    std::optional<BudgetUse> disk{};  ///< its size is what is free, plus what tenants hold
    BudgetUse memory{};
    bool is_in_reserve = false;
    bool is_behind = false;
    Backlogs backlogs{};
  };

  virtual ~StorageBudgets() = default;

  /// Replaces `before`, which the caller has charged earlier, by `now`.
  virtual void charge(std::string_view tenant, Amount before, Amount now);
  /// Counts an inbox replica that has come (1) or gone (-1).
  virtual void count_inbox_replicas(int more) { inbox_replicas_ += more; }
  /// Counts a store that has fallen behind (1; host::Maintenance::is_behind()) or caught up (-1).
  virtual void count_stores_behind(int more) { stores_behind_ += more; }
  /// Sets what a large backlog of this node's replicas holds. Nothing: it is no longer listed.
  virtual void set_backlog(const std::string& tenant, const std::string& inbox, Amount held);
  virtual Room room(std::string_view tenant, Place place);

  /// Call it five times a second. Tells of tenants that have used up their share of this node, or
  /// have room again.
  virtual std::vector<Notice> measure(const Measurement& now);
  /// The bytes for the other nodes. Amounts are rounded, so that they seldom change.
  virtual std::string report() const;
  /// Takes the reports of all other nodes that are heard now. One that cannot be read limits
  /// nobody. Nodes that are no longer among them are absent.
  virtual void hear(const std::map<NodeId, std::string_view>& reports);
  /// Forgets the absent nodes that are not among the `awaited` ones. Call it regularly.
  virtual void await_only(const std::set<NodeId>& awaited);
  /// This node, and then the other working nodes as they have reported, or are estimated.
  virtual std::vector<NodeBudgets> nodes() const;
  /// What is free on this node, and what a tenant holds there. Without a disk, both are memory.
  virtual std::pair<Amount, Amount> free_and_held(std::string_view tenant) const;
  /// The disk that all tenants hold, with at most `most` for each.
  virtual std::uint64_t disk_held(std::uint64_t most) const;

 private:
  struct Holder {
    Amount held;
    std::array<Amount, 3> measured{};  // `held` at the last measurements, newest first
    bool is_told_full = false;
    bool is_watched = false;
  };
  using Holders = std::map<std::string, Holder, std::less<>>;
  /// The tenants by the bit width of what they hold, so that the few large ones are found at once.
  using Sizes = std::array<std::map<std::string_view, Holders::value_type*>, 65>;
  struct Other {
    std::string bytes;
    std::optional<NodeBudgets> budgets;
    std::optional<std::uint32_t> absence{};  // in calls of measure(); empty while it is heard
  };
  /// One tenant's view of one budget of one node.
  struct Standing;

  Holder holder_of(std::string_view tenant) const;
  void watch(Holders::value_type& one);
  void each_large(std::uint64_t least, auto visit) const;
  NodeBudgets own() const;
  std::optional<NodeBudgets> present_node() const;
  void estimate_absent();
  Standing own_standing(const Holder& holder, std::uint64_t Amount::* budget) const;
  void find_room(std::string_view tenant, Place place, std::uint64_t Amount::* budget, Room& room);
  void tell_if_full(const std::string& tenant, Holder& holder, std::vector<Notice>& notices) const;

  Measurement node_;
  int inbox_replicas_ = 0;
  int stores_behind_ = 0;
  Amount total_;
  /// The bytes by which tenants exceed 80 % of the memory budget. A tenant can grow so far while
  /// this node is away. Other tenants see these bytes as free, as in free_disk.h.
  std::uint64_t excess_memory_ = 0;
  Holders holders_;
  Backlogs backlogs_;
  Sizes sizes_;
  std::vector<Holders::value_type*> watched_;  // those that have changed lately, or are full
  std::map<NodeId, Other> others_;
  std::optional<NodeBudgets> followed_;  // the last present_node(), while any node is absent
  /// For each tenant without a share of disk [0] or memory [1]: the least that it has held since.
  /// Its allowance counts from there.
  std::array<std::map<std::string, std::uint64_t, std::less<>>, 2> full_at_;
};

}  // namespace skald::tenant
