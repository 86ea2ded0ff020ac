// Fills the memory of one replica's state machine from its stored records: at the start, and after
// a snapshot or a split. In slices of a few milliseconds, because Raft's ticks, leases and lives
// need the same thread (design.md section 3).
//
// Owned by the store actor. It reads the data store, and must end before that is reopened.
#pragma once

#include <memory>
#include <optional>

#include "actors/store/background.h"
#include "kv/range/range.h"
#include "kv/store/data_store.h"
#include "mqtt/dispatch/receivers.h"

namespace skald::actors {

class Rebuild {
 public:
  /// `receivers`: get the routes of a dist range; null for other ranges. Requires:
  /// range.needs_rebuild().
  Rebuild(range::Range& range, store::DataStore& data, dispatch::NodeReceivers* receivers);

  /// One slice of up to so many records. The range is rebuilt when it no longer needs_rebuild(). An
  /// Error: its records cannot be read. Requires: range.rebuild_is_under_way().
  Status step(range::Range& range, std::size_t records);
  /// Frees the state before the snapshot on that thread. Call it last.
  void free_replaced(Background& background);

 private:
  Status begin(range::Range& range);
  Status read_some(range::Range& range, std::size_t records);

  store::DataStore& data_;
  dispatch::NodeReceivers* const receivers_;
  std::optional<store::DataCursor> records_;
  std::shared_ptr<range::Applier> replaced_;
  std::shared_ptr<dispatch::RouteSwap> swap_;
};

}  // namespace skald::actors
