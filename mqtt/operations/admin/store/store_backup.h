// Serves snapshots of a store's ranges to `skald ctl backup`, one page per request.
//
// Owned by StoreQueries. At most range::RangeCopies::kOpenMax snapshots are open at a time.
#pragma once

#include <cstddef>
#include <set>

#include "kv/host/store.h"
#include "kv/range/range_copies.h"
#include "mqtt/operations/admin/node.h"
#include "mqtt/operations/admin/operations/gathering.h"
#include "mqtt/operations/admin/operations/ranges.h"

namespace skald::admin {

class StoreBackups {
 public:
  StoreBackups(const Node& node, host::Store& store)
      : node_(node), store_(store), copies_(store.data()) {}

  Part answer(const CopyRange& question);
  /// Closes the snapshots that no backup is reading any more.
  void tick();
  std::size_t size() const { return copies_.size(); }

 private:
  void open(const range::RangeCopies::Key& key);

  const Node& node_;
  host::Store& store_;
  range::RangeCopies copies_;
  // Snapshots that will be opened once the voters confirm that this node still leads the range.
  std::set<range::RangeCopies::Key> confirming_;
};

}  // namespace skald::admin
