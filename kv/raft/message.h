// Messages between the replicas of one Raft group.
//
// A Message is a value: sender, receiver, the sender's term, and one body. Votes, heartbeats and
// reads are small and belong on the control connection, where the heartbeats of many groups travel
// together for each pair of stores. Append and InstallSnapshot belong on the bulk connection. Loss,
// duplication and reordering do no harm, on one connection or between them.
#pragma once

#include <cstdint>
#include <variant>
#include <vector>

#include "kv/raft/types.h"

namespace skald::raft {

/// Asks for a vote (Raft 5.2). With `pre`, asks if the vote would be granted (9.6); then the
/// message carries the term that the sender would enter. `forced` marks a leadership transfer: the
/// voter considers the request even if it still hears the current leader.
struct VoteRequest {
  bool pre = false;
  bool forced = false;
  Index last_index = 0;
  Term last_term = 0;
};

/// A granted pre-vote carries the term that the candidate proposed. Every other response carries
/// the voter's own term.
struct VoteResponse {
  bool pre = false;
  bool granted = false;
};

struct Append {
  Index prev_index = 0;
  Term prev_term = 0;
  Index commit = 0;
  std::vector<Entry> entries;
};

/// A follower's answer to an Append. On success, `index` is its last entry that matches the
/// leader's log *and is synced*. On rejection, `rejected_index` is the `prev_index` that did not
/// match, and the hint gives the index and term of the follower's last entry that could match. The
/// hint lets the leader skip a whole term in one round trip.
struct AppendResponse {
  bool rejected = false;
  Index index = 0;
  Index rejected_index = 0;
  Index hint_index = 0;
  Term hint_term = 0;
  /// With `rejected`: the follower has discarded its state, so its earlier acks are void. The hint
  /// is then a committed entry, which its snapshot must include.
  bool needs_snapshot = false;
};

/// A heartbeat with `round` 0 only carries the commit index and gets no answer.
struct Heartbeat {
  std::uint64_t round = 0;
  Index commit = 0;
};

/// `index` is the follower's last entry that matches the leader's log and is synced.
struct HeartbeatResponse {
  std::uint64_t round = 0;
  Index index = 0;
};

/// Tells a follower's Raft to install a snapshot. The follower's own host creates this message once
/// all of the snapshot's data has arrived (see Ready::snapshots).
struct InstallSnapshot {
  SnapshotMeta meta;
};

/// A follower asks its leader for a read index (6.4).
struct ReadRequest {
  std::uint64_t id = 0;
};

struct ReadResponse {
  std::uint64_t id = 0;
  Index index = 0;
};

/// Asks the receiver to campaign now and take over leadership (3.10).
struct TimeoutNow {};

/// The leader tells the receiver that it is no longer a member of the group. `config_index` is the
/// index of the last committed configuration. This message is only a hint, so it must not cause any
/// data to be destroyed.
struct Removed {
  Index config_index = 0;
};

using Body =
    std::variant<VoteRequest, VoteResponse, Append, AppendResponse, Heartbeat, HeartbeatResponse,
                 InstallSnapshot, ReadRequest, ReadResponse, TimeoutNow, Removed>;

struct Message {
  ReplicaId from;
  ReplicaId to;
  Term term = 0;
  Body body;
};

/// True if the message belongs on the control connection. All messages do, except Append and
/// InstallSnapshot, which use the bulk connection.
inline bool is_control(const Message& message) {
  return !std::holds_alternative<Append>(message.body) &&
         !std::holds_alternative<InstallSnapshot>(message.body);
}

}  // namespace skald::raft
