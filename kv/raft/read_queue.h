// Reads that wait for proof that their leader still leads (ReadIndex, Raft 6.4). Owned by one Raft.
//
// On a leader, a read notes the commit index when it arrives. Then it waits until a quorum has
// answered a heartbeat round that began later. On a follower, it waits for the leader's answer.
// Options::reads_max is the limit; further reads are refused.
#pragma once

#include <cstdint>
#include <deque>
#include <vector>

#include "kv/raft/ready.h"

namespace skald::raft {

/// A read that waits on the leader. If it was requested locally, `from` is 0 and `id` is the
/// caller's context.
struct WaitingRead {
  ReplicaId from;
  std::uint64_t id = 0;
  Index index = 0;
  std::uint64_t round = 0;  ///< the heartbeat round that a quorum must answer; 0: not begun yet
};

/// A read on a follower, forwarded to its leader.
struct ForwardedRead {
  /// The id sent in the ReadRequest. It is unique across restarts, so that a late answer cannot
  /// match another read.
  std::uint64_t id = 0;
  std::uint64_t context = 0;
  std::uint32_t ticks = 0;
};

struct ReadQueue {
  std::deque<WaitingRead> early;  ///< reads that wait for the leader's first commit in its term
  /// Reads that wait for a quorum to answer their heartbeat round, sorted by round. Reads whose
  /// round has not begun come last.
  std::deque<WaitingRead> waiting;
  std::deque<ForwardedRead> forwarded;

  std::size_t size() const { return early.size() + waiting.size() + forwarded.size(); }
  bool wants_round() const { return !waiting.empty() && waiting.back().round == 0; }
  void assign_round(std::uint64_t round) {
    for (auto read = waiting.rbegin(); read != waiting.rend() && read->round == 0; ++read) {
      read->round = round;
    }
  }
};

}  // namespace skald::raft
