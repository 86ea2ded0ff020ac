// The budgets as operators see them: each tenant's share (share.h), when it will be used up, and
// which node limits the cluster. Nothing here decides about a message.
//
// Amounts are in the unit of their budget. Not thread safe.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "mqtt/access/tenant/share.h"
#include "mqtt/access/tenant/storage_budgets.h"

namespace skald::tenant {

inline constexpr char kDiskBudget[] = "disk";
inline constexpr char kStoredMemoryBudget[] = "stored_memory";

/// The amount at which a holder stops, if nobody else grows.
constexpr std::uint64_t share_of(std::uint64_t held, std::uint64_t free) {
  return room_of(0, held + free);
}

/// The last 32nd counts as used, because a holder stops up to one message short of its share.
constexpr bool is_used_up(std::uint64_t held, std::uint64_t share) {
  return held >= share - share / 32;
}

/// Tells when a room will be gone, at the rate of the last minute or hour, whichever is faster. The
/// minute shows a new flood at once, and the hour shows slow growth beneath noise. The hour's rate
/// is taken over 30 minutes at least. Otherwise a young node would take its first wave of clients
/// for a lasting flood.
class Trend {
 public:
  /// Returns the seconds that are left, at least 1. Returns nullopt if the room
  /// lasts for more than a year, and in the first 3 s. `now_ms` must not go back.
  std::optional<std::uint64_t> note(std::uint64_t now_ms, std::uint64_t room);

 private:
  struct Reading {
    std::uint64_t ms = 0;
    std::uint64_t room = 0;
  };
  /// The rate counts from `begin`, which `middle` replaces after half of the span.
  struct Window {
    std::uint64_t span_ms = 0;
    std::uint64_t least_ms = 0;  // growth counts as spread over this time at least
    Reading begin;
    Reading middle;
  };
  std::optional<std::array<Window, 2>> windows_;
};

/// One budget of a node, at one moment.
struct BudgetReading {
  enum class Rule : std::uint8_t {
    stored,  ///< as in StorageBudgets
    live,    ///< as in Budget: a tenant's excess does not reduce the room of the others
    rests,   ///< a tenant may take everything
  };
  std::string name;
  Rule rule = Rule::stored;
  bool is_bytes = true;
  /// One for each loop, if loops have budgets of their own. The outlook shows the fullest.
  std::vector<BudgetUse> parts{};
};

struct TenantOutlook {
  std::string tenant;
  std::uint64_t held = 0;
  std::uint64_t share = 0;
  std::optional<std::uint64_t> full_in_s{};  ///< 0: it is full; absent: not at this rate
};

struct BudgetOutlook {
  std::string name;
  bool is_bytes = true;
  std::uint64_t size = 0;
  std::uint64_t free = 0;
  std::optional<std::uint64_t> full_in_s{};  ///< until the first tenant is full, or nothing is free
  std::vector<TenantOutlook> tenants{};      ///< see BudgetUse::list(); the largest first
};

/// Follows the budgets of one node. Keeps a Trend for each tenant that is listed.
class Outlook {
 public:
  /// Call it about once a second for each budget. Requires: the reading has a part.
  BudgetOutlook note(std::uint64_t now_ms, const BudgetReading& reading);

 private:
  struct Trends {
    Trend free;
    std::map<std::string, Trend> tenants;
  };
  std::map<std::string, Trends> budgets_;
};

/// A budget of one node that limits what the cluster can store.
struct Bottleneck {
  std::string budget;
  std::string node;
  std::uint64_t free = 0;
  std::vector<std::string> full_tenants{};
};

/// For disk and for stored memory: the node with the least free, and each further node on which
/// another tenant is full. `nodes` is StorageBudgets::nodes(). Its first node counts only if it
/// `works` or is alone.
std::vector<Bottleneck> bottlenecks(const std::vector<StorageBudgets::NodeBudgets>& nodes,
                                    bool works);

}  // namespace skald::tenant
