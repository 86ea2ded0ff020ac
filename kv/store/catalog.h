// The data store's metadata: its replicas, their applied indexes, the allocated spaces (key
// prefixes), and the keys that await deletion. It is kept in memory and stored in space 0. The
// catalog does no I/O; the data store writes its changes together with each batch.
//
// The records, by key:
//   n         the next unused space number and garbage number
//   a range   the applied index of the range's replica
//   r range   the ReplicaRecord of the range's replica
//   p space   an allocated space that no replica uses yet; it becomes garbage at the next start
//   g number  an interval of unused keys that remains to be deleted
#pragma once

#include <flat_map>
#include <map>
#include <set>
#include <vector>

#include "config/base/result.h"
#include "kv/store/data_types.h"
#include "kv/store/engine.h"

namespace skald::store {

std::string physical_key(Space space, std::string_view key);
/// Returns the exclusive upper bound, as a database key, of an interval in `space` that ends at
/// `end`.
std::string physical_end(Space space, const std::optional<std::string>& end);

class Catalog {
 public:
  /// Loads one stored catalog record when the store is opened. Records may come in any order.
  Status load(std::string_view key, std::string_view value);
  /// Turns the spaces of unfinished snapshots into garbage. Call it after the last `load`.
  void recycle_pending();

  Space allocate_space();
  void abandon_space(Space space);

  /// Applies the batch's metadata changes in memory. changes() then has the records to
  /// write.
  void apply(const DataBatch& batch);
  /// Records progress in deleting the unused key interval `number`. `left` is the part that
  /// remains; absent when all is gone.
  void note_deleted(std::uint64_t number, const std::optional<Garbage>& left);
  /// The records to write, by physical key. One without a value is deleted.
  using Changes = std::flat_map<std::string, std::optional<std::string>>;
  const Changes& changes() const { return changes_; }
  void forget_changes() { reuse(changes_); }

  const std::map<RangeId, ReplicaRecord>& replicas() const { return replicas_; }
  const std::map<RangeId, Applied>& applied() const { return applied_; }
  const std::map<std::uint64_t, Garbage>& garbage() const { return garbage_; }

 private:
  void put(char tag, std::string suffix, std::string value);
  void erase(char tag, std::string suffix);
  void put_counters();
  void add_garbage(Garbage garbage);
  void in_use(Space space);

  std::map<RangeId, ReplicaRecord> replicas_;
  std::map<RangeId, Applied> applied_;
  std::map<std::uint64_t, Garbage> garbage_;
  std::set<Space> pending_;
  Space next_space_ = kFirstSpace;
  std::uint64_t next_garbage_ = 1;
  Changes changes_;
};

}  // namespace skald::store
