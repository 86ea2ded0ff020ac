// A leader's knowledge of one follower, which decides how fast it may send to it.
//
// Owned by the Raft that leads. Invariant: match < next. Three ways to send (flow):
//   probe      one Append at a time, until the follower's log is found to fit
//   replicate  pipelined, within limits of messages and bytes
//   snapshot   nothing: the shell is sending a snapshot
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>

#include "kv/raft/options.h"

namespace skald::raft {

/// Appends that were sent but not acked: their last index and size.
class Inflights {
 public:
  void add(Index last, std::size_t bytes) {
    sent_.push_back({last, bytes});
    bytes_ += bytes;
  }
  /// Removes everything up to and including `index`, which was acked.
  void free_to(Index index);
  void clear() {
    sent_.clear();
    bytes_ = 0;
  }
  bool full(const Options& options) const {
    return sent_.size() >= options.inflight_messages_max || bytes_ >= options.inflight_bytes_max;
  }
  bool empty() const { return sent_.empty(); }
  std::size_t messages() const { return sent_.size(); }
  std::size_t bytes() const { return bytes_; }

 private:
  struct Sent {
    Index last;
    std::size_t bytes;
  };
  std::deque<Sent> sent_;
  std::size_t bytes_ = 0;
};

struct Progress {
  enum class Flow : std::uint8_t { kProbe, kReplicate, kSnapshot };

  Index match = 0;  ///< the follower's last entry that is known to match and to be durable
  Index next = 1;   ///< the next entry to send
  Flow flow = Flow::kProbe;
  /// A probe is in flight: wait for its answer, or for the answer to a later heartbeat round.
  bool probe_sent = false;
  bool repeats_probe = false;     ///< the last probe has had no answer
  std::uint64_t probe_round = 0;  ///< the last heartbeat round before the probe
  /// True if an empty Append should be sent, to find out whether an earlier one was lost. Used only
  /// in kReplicate.
  bool poke = false;
  bool recently_active = false;  ///< True if the follower has answered since the last CheckQuorum.
  /// New entries go to this follower late and in batches, because the last commit did not need its
  /// ack (see Options::thrifty).
  bool deferred = false;
  Inflights inflights;
  std::uint32_t snapshot_ticks = 0;  ///< ticks since the snapshot transfer last made progress
  std::uint64_t acked_round = 0;     ///< the last heartbeat round that the follower answered
  Index sent_commit = 0;             ///< the last commit index sent to the follower
  Index match_at_heartbeat = 0;      ///< the value of `match` at the last heartbeat response

  void become_probe(Index next_index);
  void become_replicate();
  void become_snapshot();
  /// Treats the follower as a new one with an empty log.
  void forget();

  /// Records that the follower has acked all entries up to `index`. Returns true if `match` has
  /// advanced.
  bool acked(Index index);
  /// Chooses where to probe after a rejected Append. Returns false if the rejection is stale.
  bool rejected(Index rejected_index, Index hint);
  bool may_send(const Options& options) const;
  void sent(Index last, std::size_t bytes);
};

}  // namespace skald::raft
