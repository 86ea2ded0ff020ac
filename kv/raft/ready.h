// The contract between the Raft core and its shell: the work that the core wants done.
//
// After every input (or a burst of them) the shell calls Raft::take_ready() and carries the Ready
// out **in field order**. The order that safety needs is kept by the core, not by the shell:
//
//  - `messages` may leave at once. A message with a promise that must survive a crash (a vote, an
//    ack, a request for votes) stays inside the core until Raft::written() has reported the write
//    that it depends on, and comes out of a later Ready.
//  - `write` goes to the disk. One Write is one atomic batch, and writes reach the disk in order of
//    their numbers. Call Raft::written(n) when write n and all before it are synced and LogView
//    shows them. Several may be in flight; many groups may share one sync. A write that fails is
//    never reported: the shell stops the replica.
//  - `committed` is applied in order, later or on another thread; then call Raft::applied(index). A
//    quorum has synced these entries, but perhaps not this replica. So after a crash the state may
//    be ahead of the log, and the shell restarts the log at the applied index. The shell never
//    truncates the log above stable().
//  - `reads` that are ok may be served once the state machine has applied `index`.
//  - `snapshots`: send a snapshot of the applied state to that follower. The receiver's shell
//    stages it, then steps Message{leader, follower, term, InstallSnapshot{meta}} into its own
//    core, which either ignores it or answers with a Write that installs it. The sender's shell
//    calls Raft::snapshot_progress() while bytes flow and Raft::snapshot_finished() at the end;
//    both reports may be lost.
//  - `events` are for logs and counters only, except kToldRemoved, kEntriesLost and kAhead.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "config/base/reuse.h"
#include "kv/raft/message.h"

namespace skald::raft {

/// One atomic batch for the disk. Its parts take effect in this order:
/// * `snapshot` replaces the log and the state machine's data.
/// * `entries` replace everything in the log from their first index on.
/// * `hard_state` replaces the stored hard state.
struct Write {
  std::uint64_t number = 0;
  std::optional<SnapshotMeta> snapshot;
  std::vector<Entry> entries;
  HardState hard_state;
};

/// The answer to Raft::read(context). A read fails if leadership was lost or the leader did not
/// answer; the caller may retry.
struct ReadResult {
  std::uint64_t context = 0;
  bool ok = false;
  Index index = 0;
};

struct SnapshotRequest {
  ReplicaId to;
  Term term = 0;
};

struct Event {
  enum class Kind : std::uint8_t {
    kBecameLeader,
    kPreCampaign,
    kCampaign,
    kBecameFollower,
    kSteppedDown,       ///< this replica, the leader of `term`, has stepped down
    kLostQuorum,        ///< stepped down because no quorum answered (CheckQuorum)
    kDiskStalled,       ///< stepped down because a write did not finish in time
    kLeftGroup,         ///< stepped down because its own removal is committed
    kTransferStarted,   ///< a leadership transfer to `peer` has begun
    kTransferAborted,   ///< the leadership transfer to `peer` was abandoned
    kConfigAppended,    ///< a configuration was appended at `index`, and is now in force
    kConfigCommitted,   ///< the configuration at `index` was committed
    kSnapshotRestored,  ///< the snapshot at `index` was restored
    /// `peer` says that this replica was removed. The shell must have a quorum confirm that before
    /// it destroys the replica.
    kToldRemoved,
    kProtocolViolation,  ///< `peer` sent an invalid message, which was ignored
    /// This replica has lost entry `index`, which it once acked to `peer`. It must stop.
    kEntriesLost,
    /// This replica has committed an entry at `index` that its leader `peer` lacks, so a quorum has
    /// lost synced writes. From now on it ignores all messages.
    kAhead,
  };

  Kind kind;
  Term term = 0;
  Index index = 0;
  ReplicaId peer;
};

struct Ready {
  std::vector<Message> messages;
  std::optional<Write> write;
  std::vector<Entry> committed;
  std::vector<ReadResult> reads;
  std::vector<SnapshotRequest> snapshots;
  std::vector<Event> events;

  bool empty() const {
    return messages.empty() && !write && committed.empty() && reads.empty() && snapshots.empty() &&
           events.empty();
  }
  void clear() { reuse<kFewReusedBytes>(messages, write, committed, reads, snapshots, events); }
};

}  // namespace skald::raft
