// Random group commits for log stores, and a dump of a store's state for comparisons.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "config/base/random.h"
#include "kv/store/log_store.h"

namespace skald::store {

/// Everything a log store holds.
struct LogDump {
  LogContents contents;
  std::vector<std::vector<LogEntry>> entries;  // one list per replica

  bool operator==(const LogDump&) const = default;
};

Result<LogDump> dump(LogStore& log);

/// Generates random WriteSets that are valid for a log store's current state. They contain appends,
/// conflicts, truncations, snapshots, removals and records for a few replicas.
class LogWorkload {
 public:
  LogWorkload(std::uint64_t seed, std::size_t data_bytes_max)
      : random_(seed), data_bytes_max_(data_bytes_max) {}

  WriteSet next(const LogContents& now);

 private:
  ReplicaWrite replica_write(const ReplicaKey& who, const ReplicaLog& log);
  std::string data();

  Random random_;
  const std::size_t data_bytes_max_;
  // Number of replicas removed, per store and range. The current replica id is this plus 1, so no
  // id is reused.
  std::map<std::pair<StoreNumber, RangeId>, std::uint64_t> removed_;
};

}  // namespace skald::store
