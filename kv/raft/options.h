// Settings and initial state of one Raft group. Time is in ticks.
#pragma once

#include <cstddef>
#include <cstdint>

#include "kv/raft/types.h"
#include "kv/timing.h"

namespace skald::raft {

struct Options {
  ReplicaId id;

  std::uint32_t heartbeat_ticks = timing::kHeartbeatTicks;
  /// A follower starts an election after a random time in [election_ticks, 2 * election_ticks). For
  /// election_ticks after it has heard its leader, it refuses other candidates. A leader that hears
  /// no quorum for election_ticks steps down.
  std::uint32_t election_ticks = timing::kElectionTicks;
  /// After the connection to the leader breaks, a follower asks for pre-votes within this time. The
  /// time is random, so that not all ask at once.
  std::uint32_t disconnect_ticks_max = timing::kDisconnectTicks;
  /// A leader steps down if a write takes longer than this. Large writes are given extra time.
  std::uint32_t disk_stall_ticks = timing::kDiskStallTicks;
  /// A snapshot without progress for this long is abandoned, and sent again if it is still needed.
  std::uint32_t snapshot_ticks = timing::kSnapshotTicks;

  /// The maximum bytes of entries in one Append. A larger entry is sent on its own.
  std::size_t append_bytes_max = 1u << 20;
  /// The limit on unacked Appends per follower. It is high enough to keep sending during one slow
  /// sync.
  std::size_t inflight_messages_max = 8192;
  /// The maximum bytes of entries that were sent to one follower and are not yet acked.
  std::size_t inflight_bytes_max = 8u << 20;
  /// The size limit of one entry. A larger proposal is always refused, so callers must keep
  /// commands below it. It leaves room for the largest possible MQTT packet (256 MiB).
  std::size_t entry_bytes_max = 258u << 20;
  /// A proposal is refused temporarily if it would raise the uncommitted bytes above this limit. As
  /// an exception, a single large proposal may overshoot it (see refuses_proposal()).
  std::size_t uncommitted_bytes_max = 32u << 20;
  /// The maximum bytes of committed entries that were handed out in a Ready and are not yet
  /// applied.
  std::size_t apply_bytes_max = 4u << 20;
  /// The maximum number of unanswered reads. Further ones are refused.
  std::size_t reads_max = 4096;

  /// Reduces the number of messages; meant for groups whose followers serve no reads. New commands
  /// are sent at once only to the followers that formed the quorum of the last commit. The other
  /// followers are *deferred*: they get the commands with the next heartbeat, or on the next tick
  /// if an entry is still uncommitted. A new commit index waits for the next append or heartbeat.
  bool thrifty = false;
  bool pre_vote = true;  ///< turn off only if some replicas do not support PreVote
};

/// The stored state that the shell found at the start. Requires: `applied` is in [first_index() -
/// 1, last_index()] of the log view.
///
/// A group begins with identical replicas that have a snapshot at some index >= 1 and no entries. A
/// replica that is added later starts with an empty Restart and an empty log, so it always needs a
/// snapshot first, which tells it the configuration.
struct Restart {
  HardState hard_state;
  Index applied = 0;
  Config config;  ///< the configuration that is in force at index `applied`
  /// True if the replica has discarded its state, to make room for the snapshot at index `applied`.
  /// Its log is empty and begins there, and `config` is empty. It votes as if it had installed that
  /// snapshot, which covers all that it has ever acked. It acks nothing until it gets one.
  bool needs_snapshot = false;
};

}  // namespace skald::raft
