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
  /// A follower starts an election after a random time in [election_ticks, 2 * election_ticks). It
  /// stays true to a leader, and a leader stays one without a quorum, for election_ticks.
  std::uint32_t election_ticks = timing::kElectionTicks;
  /// After the connection to the leader breaks, a follower asks for pre-votes within this time. The
  /// time is random, so that not all ask at once.
  std::uint32_t disconnect_ticks_max = timing::kDisconnectTicks;
  /// A leader steps down if a write takes longer than this; large writes may take longer.
  std::uint32_t disk_stall_ticks = timing::kDiskStallTicks;
  /// A snapshot without progress for this long is abandoned, and sent again if it is still needed.
  std::uint32_t snapshot_ticks = timing::kSnapshotTicks;

  std::size_t append_bytes_max = 1u << 20;    ///< in one Append (one entry always fits)
  std::size_t inflight_messages_max = 8192;   ///< unacked Appends: all during one slow sync
  std::size_t inflight_bytes_max = 8u << 20;  ///< unacked entries to one follower
  /// A larger proposal is refused for good, so callers must keep commands below this. The largest
  /// MQTT packet (256 MiB) fits, whatever the configuration says at the moment.
  std::size_t entry_bytes_max = 258u << 20;
  /// Above this, proposals are refused for now. The last one may exceed it (refuses_proposal).
  std::size_t uncommitted_bytes_max = 32u << 20;
  std::size_t apply_bytes_max = 4u << 20;  ///< handed out and not yet applied
  std::size_t reads_max = 4096;            ///< unanswered reads; further ones are refused

  /// For groups whose followers serve nobody. Commands go at once only to the followers that made
  /// the last quorum. The others get them with the next heartbeat, or with the next tick that finds
  /// an entry uncommitted. The commit index travels with the next append or heartbeat.
  bool thrifty = false;
  bool pre_vote = true;  ///< turn it off only for groups with replicas that lack it
};

/// The state that the shell found. Requires: log view's first - 1 <= applied <= its last.
///
/// A group begins with equal replicas that have a snapshot at some index >= 1 and no entries. So a
/// replica that is added later always begins with a snapshot, which tells it the configuration. It
/// starts with an empty Restart and an empty log.
struct Restart {
  HardState hard_state;
  Index applied = 0;
  Config config;  ///< in force at `applied`
};

}  // namespace skald::raft
