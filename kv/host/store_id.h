// Converts between node ids and store ids. A node has one store of each kind, and each store uses
// the node's id.
#pragma once

#include "config/base/ids.h"
#include "kv/range/descriptor.h"

namespace skald {

inline range::StoreId store_of(NodeId node) { return range::StoreId{node.value}; }
inline NodeId node_of(range::StoreId store) { return NodeId{store.value}; }

}  // namespace skald
