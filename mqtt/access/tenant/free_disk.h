// The free disk that a node offers to its tenants (StorageBudgets::Measurement::free_disk).
#pragma once

#include <algorithm>
#include <cstdint>

#include "kv/host/disk_room.h"
#include "mqtt/access/tenant/budget_guards.h"
#include "mqtt/access/tenant/storage_budgets.h"

namespace skald::tenant {

/// A node limits nobody after a long absence, so a tenant may exceed its largest share there once
/// the node has caught up. That excess counts like garbage, and so leaves some room to the others.
inline std::uint64_t free_disk(const host::DiskRoom& room, const StorageBudgets& budgets) {
  const std::uint64_t size = room.free + room.used - std::min(room.free + room.used, room.reserve);
  const std::uint64_t most =
      SKALD_GUARD(budget::Guard::kExcessApart) ? room_of(0, size) : UINT64_MAX;
  return std::min(room.for_tenants(budgets.disk_held(most)), StorageBudgets::kUnlimited);
}

}  // namespace skald::tenant
