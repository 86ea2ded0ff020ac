// Messages within the stores: from a store to its replicas, and from the disk thread, the
// background threads and other stores to a store.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "kv/range/store_host.h"
#include "kv/store/data_types.h"

namespace skald::stores {
struct Cleanup;
}

namespace skald::actors {

/// Store -> replica: all inputs for its range in this round.
struct StepReplica {
  range::Inputs inputs;
};

/// Disk thread -> store: the store's log writes up to and including `commit` are synced to disk.
struct LogSynced {
  std::uint64_t commit = 0;
};

/// Disk thread -> store actor: the result of host::Ready::rewrite_log.
struct LogRewritten {
  bool is_complete = false;
};

/// Disk thread -> store: the answer to LogWriter::read(), in `found`, or to LogWriter::fetch(), in
/// `key` and `entries`.
struct LogRead {
  std::shared_ptr<Result<range::HostStart>> found;  ///< null in a reply to LogWriter::fetch()
  store::ReplicaKey key{};
  std::vector<raft::Entry> entries{};
  Status fetched{};
};

/// Background thread -> store: a flush of the store's data to disk has finished or failed.
struct DataFlushed {
  Status status;
};

/// Background thread -> store: one step of compaction or garbage collection has finished. If
/// `worth` is set, that key interval is now worth compacting.
struct DataTidied {
  Status status;
  std::optional<store::Garbage> worth;
};

/// Store -> another store: an element of stores::Ready::cleanups.
struct CleanupPassed {
  std::shared_ptr<stores::Cleanup> cleanup;
};

}  // namespace skald::actors
