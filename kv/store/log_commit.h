// Turns a WriteSet into a LevelDB batch. Also prepares the changes to the log store's in-memory
// state, which take effect once the batch is durable. Used only by the disk log store.
#pragma once

#include <cstdint>
#include <flat_map>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "kv/store/log_codec.h"
#include "kv/store/log_types.h"

namespace leveldb {
class WriteBatch;
}

namespace skald::store {

/// The in-memory state of one replica's log, including how many of its truncated entries are
/// already deleted.
struct StoredLog {
  ReplicaLog log;
  std::uint64_t deleted_to = 1;
  std::uint64_t counted = 0;  // this replica's share of LogCounters::garbage_entries

  log_codec::GarbageEntries garbage() const { return {deleted_to, log.base.index + 1}; }
};

using StoredLogs = std::map<ReplicaKey, StoredLog>;
/// Entries that no longer belong to a log, because their replica was removed or got a snapshot.
/// Keyed by replica and first index.
using Graves = std::map<std::pair<ReplicaKey, std::uint64_t>, log_codec::GarbageEntries>;

/// Builds the batch of one commit after the other. Changes to the in-memory state are staged until
/// the batch is durable.
class CommitBuilder {
 public:
  CommitBuilder(const StoredLogs& logs, const Graves& graves);
  ~CommitBuilder();
  CommitBuilder(const CommitBuilder&) = delete;
  CommitBuilder& operator=(const CommitBuilder&) = delete;

  void add(const ReplicaWrite& write);
  void add(const RecordWrite& write);
  void delete_garbage(std::uint64_t budget);
  /// Adds the commit's sequence number to the batch, and returns the batch.
  leveldb::WriteBatch& finish(std::uint64_t sequence);
  /// Begins the next commit. The buffers stay unless they are very large, because regrowing them
  /// copies each entry of a busy log several times.
  void clear();
  /// Frees the buffers. Call it between commits, when the log is idle.
  void shrink();

  /// The replicas that this commit changes; nullopt marks a removed replica.
  const std::flat_map<ReplicaKey, std::optional<StoredLog>>& changed() const { return changed_; }
  const Graves& changed_graves() const { return changed_graves_; }
  std::uint64_t entries() const { return entries_; }
  std::uint64_t deleted() const { return deleted_; }

 private:
  const StoredLog& now(const ReplicaKey& who) const;
  void remove(const ReplicaKey& who);
  void add_garbage(const ReplicaKey& who, const log_codec::GarbageEntries& garbage);
  void put_base(const ReplicaKey& who, const StoredLog& log);
  /// Deletes up to `budget` entries from the start of `garbage`, and reduces both accordingly.
  void delete_some(const ReplicaKey& who, log_codec::GarbageEntries& garbage,
                   std::uint64_t& budget);

  const StoredLogs& logs_;
  const Graves& graves_;
  std::unique_ptr<leveldb::WriteBatch> batch_;
  std::flat_map<ReplicaKey, std::optional<StoredLog>> changed_;
  Graves changed_graves_;
  std::uint64_t entries_ = 0;
  std::uint64_t deleted_ = 0;
  std::size_t largest_bytes_ = 0;  // of `batch_`, since the last shrink()
  // Buffers for one record.
  std::string key_;
  std::string value_;
};

}  // namespace skald::store
