// Random workloads for data stores, and a dump of a store's state for comparisons.
#pragma once

#include <string>
#include <vector>

#include "config/base/random.h"
#include "kv/store/data_store.h"

namespace skald::store {

/// All replicas with their applied indexes and data, as one string.
Result<std::string> dump(DataStore& store);
/// Counts the keys in key spaces that no replica owns.
std::uint64_t count_leaked(DataStore& store);

/// One step of a workload. It can be applied to several stores that have the same state.
struct DataStep {
  enum class Kind : std::uint8_t { kBatch, kInstall, kAbandon, kCollect, kFlush };

  Kind kind = Kind::kBatch;
  // For kBatch, the number of key spaces to allocate first. The batch refers to them as 1, 2, ...
  Space spaces = 0;
  DataBatch batch;             // for kBatch, the batch to write
  ReplicaRecord fresh;         // for kInstall, the new record; perform() allocates its spaces
  Applied at;                  // for kInstall, the snapshot's log position
  std::vector<KeyValue> data;  // for kInstall and kAbandon, the snapshot's contents
  // For kCollect, the maximum number of keys to delete. For kInstall and kAbandon, a nonzero value
  // means that the store is flushed after the snapshot's contents have been written.
  std::uint64_t count = 0;
};

Status perform(DataStore& store, const DataStep& step);

/// Generates random steps that are valid for a store's current state: writes to several ranges,
/// splits, snapshot installs, replica removals, garbage collection and flushes.
class DataWorkload {
 public:
  DataWorkload(std::uint64_t seed, std::size_t value_bytes_max)
      : random_(seed), value_bytes_max_(value_bytes_max) {}

  /// Returns the next step. The first step creates the ranges.
  DataStep next(DataStore& now);

 private:
  DataStep bootstrap();
  DataStep split(const ReplicaRecord& record);
  DataStep install(const ReplicaRecord& record);
  void write_some(const ReplicaRecord& record, DataBatch& batch);
  std::string key();
  std::string value();

  Random random_;
  const std::size_t value_bytes_max_;
  std::uint64_t next_range_ = 1;
  std::uint64_t index_ = 0;
};

}  // namespace skald::store
