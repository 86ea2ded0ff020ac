// The entries that are left of a damaged Raft log.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "kv/raft/types.h"
#include "kv/store/log_types.h"
#include "kv/store/remains.h"

namespace skald::salvage {

class SalvagedLog {
 public:
  SalvagedLog(store::FileSystem& files, const std::string& path)
      : files_(files), path_(path), remains_(files, path) {}

  /// Keeps in memory the entries of each replica after the index that `applied` returns.
  Status read(const std::function<raft::Index(const store::ReplicaKey&)>& applied);
  const std::map<raft::Index, raft::Entry>& entries(const store::ReplicaKey& who) {
    return logs_[who].entries;
  }
  /// True if the replica's log has certainly had no entry after `index`.
  bool ends_at(const store::ReplicaKey& who, raft::Index index);
  const store::Remains& remains() const { return remains_; }

 private:
  struct Log {
    std::map<raft::Index, raft::Entry> entries;
    raft::Index reaches = 0;     // by its base, its commit index and its entries
    std::uint64_t sequence = 0;  // of its hard state, which each append writes
  };

  store::FileSystem& files_;
  const std::string path_;
  store::Remains remains_;
  std::map<store::ReplicaKey, Log> logs_;
};

}  // namespace skald::salvage
