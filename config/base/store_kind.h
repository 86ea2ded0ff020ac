// The kinds of store that a node has, and their names.
#pragma once

#include <cstddef>
#include <cstdint>

namespace skald {

/// The numbers are stored in the data directory and must never change.
enum class StoreKind : std::uint8_t { meta = 0, dist = 1, inbox = 2, retain = 3 };

/// Every node has one store of each of these kinds.
inline constexpr StoreKind kStoreKinds[] = {StoreKind::dist, StoreKind::inbox, StoreKind::retain};

/// The store's name for operators and in the data directory.
constexpr const char* store_name(StoreKind kind) {
  constexpr const char* kNames[] = {"meta", "dist", "inbox", "retain"};
  return kNames[static_cast<std::size_t>(kind)];
}

}  // namespace skald
