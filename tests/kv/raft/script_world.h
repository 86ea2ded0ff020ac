// The replicas of one Raft group, controlled by a script. Messages and disk writes advance only
// when the script says so.
//
// Each replica has a disk with its synced data, and a queue of writes that are not synced yet. A
// crash discards that queue. All messages wait in one list until they are delivered or dropped. A
// replica's invariants are checked after every operation.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "kv/raft/memory_log.h"
#include "kv/raft/raft.h"

namespace skald::raft::script {

/// The part of a replica that survives a crash.
struct Durable {
  MemoryLog disk;
  HardState hard_state;
  // The applied state is stored durably with its index and configuration, as in kv/range.
  Index applied = 0;
  Term applied_term = 0;
  Config config;
  std::vector<std::string> state;
};

struct Replica : Durable {
  Options options;
  std::deque<Write> queue;
  std::deque<Entry> to_apply;
  std::vector<std::string> staged;  ///< state of a received snapshot that is not yet on disk
  std::unique_ptr<Raft> raft;       ///< null while crashed
};

class World {
 public:
  void add(ReplicaId id, const Options& options, const Config& config);
  bool has(ReplicaId id) const { return replicas_.contains(id); }
  Replica& at(ReplicaId id) { return replicas_.at(id); }
  std::vector<ReplicaId> ids() const;

  /// Takes the replica's Ready, queues its writes and messages, and returns a description of it.
  std::string ready(ReplicaId id);
  /// Writes the first `count` queued writes to the disk, and reports them to Raft together.
  void sync(ReplicaId id, std::size_t count);
  void apply(ReplicaId id);
  void crash(ReplicaId id);
  void restart(ReplicaId id);
  void copy(ReplicaId id) { copies_[id] = at(id); }
  void reset(ReplicaId id);
  /// Delivers a snapshot of the applied state of replica `from` to replica `to`. If `reported` is
  /// set, the sender learns that the transfer has succeeded.
  void snapshot(ReplicaId from, ReplicaId to, bool reported);

  /// Delivers up to `count` messages to replica `to`, or drops them if `drop` is set. If `from` is
  /// set, takes only messages from that replica. With `keep`, the messages also stay in flight.
  std::string deliver(ReplicaId to, ReplicaId from, std::size_t count, bool drop, bool keep);
  void block(ReplicaId from, ReplicaId to) { blocked_.insert({from, to}); }
  void unblock() { blocked_.clear(); }
  /// Runs the replicas `ids` until they have no work left.
  std::string stabilize(const std::vector<ReplicaId>& ids);
  void drop_all() { network_.clear(); }
  const std::deque<Message>& network() const { return network_; }

  void check() const;

 private:
  void start(Replica& replica);
  void install(Replica& replica, const SnapshotMeta& meta);
  bool stabilize_one(ReplicaId id, const std::vector<ReplicaId>& ids, std::string& out);

  std::map<ReplicaId, Replica> replicas_;
  std::map<ReplicaId, Durable> copies_;
  std::deque<Message> network_;
  std::set<std::pair<ReplicaId, ReplicaId>> blocked_;
};

}  // namespace skald::raft::script
