// One replica's part of a Raft group, as a pure state machine.
//
// Owned by one shell (an actor, or the simulator), which calls it from one thread, passes ticks,
// messages and reports, and carries out each Ready (ready.h has the contract). It has no thread,
// clock, file or global; time comes as ticks, randomness from the given Random.
//
// Implements Ongaro's thesis with PreVote (9.6), CheckQuorum (6.2), vote stickiness (4.2.3), a
// no-op at election (6.4), ReadIndex (6.4), learners (4.2.1), joint consensus in force at append
// (4.3), leadership transfer (3.10). Absent on purpose: lease reads, quiescence, single-step
// membership changes.
//
// Durability is asynchronous: entries and hard state are handed out in numbered Writes. Before
// written() reports a write, nothing that depends on it is counted, acked or granted. Leaders
// replicate while their own disk still writes.
//
// Input from peers is checked. Invalid messages are ignored and reported as an Event.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "config/base/random.h"
#include "kv/raft/config_history.h"
#include "kv/raft/log.h"
#include "kv/raft/options.h"
#include "kv/raft/progress.h"
#include "kv/raft/quorum.h"
#include "kv/raft/read_queue.h"
#include "kv/raft/ready.h"

namespace skald::raft {

enum class Role : std::uint8_t { kFollower, kPreCandidate, kCandidate, kLeader };

/// The reasons for refusing a request. A later retry may succeed, except after kTooLarge, kInvalid
/// or kAlready.
enum class Refusal : std::uint8_t {
  kNone,
  kNotLeader,       ///< this replica does not lead; leader() may say which one does
  kTransferring,    ///< leadership is moving
  kOverloaded,      ///< too many uncommitted bytes, or too many reads
  kChangeUnderWay,  ///< the previous configuration is not committed, or still joint
  kNotReady,        ///< the leader has not yet committed an entry of its term
  kTooLarge,        ///< the proposal exceeds the size limit of an entry
  kInvalid,         ///< the membership change or the transfer's target is invalid
  kAlready,         ///< the configuration is already the requested one
};

/// A proposal's position in the log. The proposal has succeeded once an entry with that index *and
/// term* is committed.
struct Proposal {
  Refusal refusal = Refusal::kNone;
  Index index = 0;
  Term term = 0;

  bool ok() const { return refusal == Refusal::kNone; }
};

class Raft {
 public:
  /// `view` must outlive this.
  Raft(const Options& options, const LogView& view, const Restart& restart, Random random);
  Raft(const Raft&) = delete;
  Raft& operator=(const Raft&) = delete;

  // Inputs. Call take_ready() after any of them.

  /// Advances time by one tick. `now` is the time on the shell's monotonic clock, and is used only
  /// to compute lease_anchor().
  void tick(std::uint64_t now);
  void step(const Message& message);
  Proposal propose(Payload command);
  /// Proposes an entry without effect. Its acks show which followers can write now.
  Proposal propose_noop();
  Proposal propose_config(const ConfigChange& change);
  /// Sends all entries appended so far to every follower at once, bypassing the batching of
  /// Options::thrifty. When these entries are committed, the followers are told at once, too.
  void hurry();
  /// Requests an index at which a read is linearizable. The answer appears in Ready::reads, tagged
  /// with `context`.
  Refusal read(std::uint64_t context);
  Refusal transfer(ReplicaId target);
  /// Starts an election without waiting for the timeout. For example, after a split, the store that
  /// led the parent range calls this on the new range.
  void campaign();
  /// For a replica whose data is damaged. It still votes. If it campaigns `last`, it wins only when
  /// no other log will do, and can then pass its entries on.
  enum class Candidacy : std::uint8_t { normal, last, never };
  void set_candidacy(Candidacy candidacy) { candidacy_ = candidacy; }
  /// Reports that the connection to `peer` broke, so messages in flight may be lost. If the peer
  /// leads, this replica may soon ask for pre-votes. The peer may still be alive, so no lease is
  /// shortened.
  void peer_disconnected(ReplicaId peer);
  void written(std::uint64_t write_number);
  void applied(Index index);
  void snapshot_progress(ReplicaId to);
  /// Reports that the transfer of the snapshot at `index` to replica `to` has ended. `ok` says
  /// whether it succeeded.
  void snapshot_finished(ReplicaId to, Index index, bool ok);

  Ready take_ready() { return std::exchange(ready(), {}); }
  /// Like take_ready(), but the Ready stays here, so that its memory is reused. Clear it before the
  /// next call that is not const.
  Ready& ready();

  // State.

  ReplicaId id() const { return options_.id; }
  Role role() const { return role_; }
  bool leads() const { return role_ == Role::kLeader; }
  Term term() const { return term_; }
  ReplicaId vote() const { return vote_; }
  /// The leader, as far as known; 0 if none is.
  ReplicaId leader() const { return leader_; }
  Index commit() const { return commit_; }
  Index applied() const { return applied_; }
  Index last_index() const { return log_.last_index(); }
  Index stable() const { return log_.stable(); }
  const Log& log() const { return log_; }
  const Config& config() const { return configs_.latest().config; }
  Index config_index() const { return configs_.latest().index; }
  const std::map<ReplicaId, Progress>& progress() const { return progress_; }
  bool is_ahead() const { return is_ahead_; }  ///< see Event::Kind::kAhead
  ReplicaId transferee() const { return transferee_; }
  std::size_t uncommitted_bytes() const { return uncommitted_bytes_; }
  /// True for a leader that has committed in its own term, so that its commit index is up to date.
  bool commit_is_current() const { return leads() && log_.term(commit_) == term_; }
  /// Returns a recent time at which this replica was certainly still the leader. Leases are counted
  /// from this time. It is the start of the newest heartbeat round that a quorum has answered,
  /// rounded down to a tick.
  /// Returns nullopt if there is no such round, if commit_is_current() is false, or during a
  /// leadership transfer.
  std::optional<std::uint64_t> lease_anchor() const;

  /// The time of the last tick before a commit deferred another follower (Options::thrifty), or 0.
  std::uint64_t deferred_at() const { return deferred_at_; }
  /// Overrides that choice until the next commit. A bad choice delays that commit by one tick.
  void set_deferred(ReplicaId follower, bool deferred) {
    progress_.at(follower).deferred = deferred;
  }

  /// Asserts every invariant between the parts. For tests and simulation: O(members).
  void check_invariants() const;

 private:
  struct Held {
    Message message;
    std::uint64_t after_write;  ///< send the message when this write is durable
  };
  struct Sized {
    Index last;
    std::size_t bytes;
  };

  // raft.cc: terms, messages, writes
  void dispatch(const Message& message);
  bool on_higher_term(const Message& message);
  void on_lower_term(const Message& message);
  void become_follower(Term term, ReplicaId leader);
  void set_term(Term term, ReplicaId vote);
  void send(ReplicaId to, Body body) { send(to, term_, std::move(body)); }
  void send(ReplicaId to, Term term, Body body);
  void promise(ReplicaId to, Body body, bool wait = true);
  void take_write(Ready& ready);
  void take_committed(Ready& ready);
  void event(Event::Kind kind, Index index = 0, ReplicaId peer = {});
  void violation(ReplicaId peer) { event(Event::Kind::kProtocolViolation, 0, peer); }
  void reset_election_timer();

  // election.cc
  bool may_campaign() const;
  bool hears_leader() const;
  void tick_follower();
  void pre_campaign();
  void start_election(bool forced);
  void count_votes();
  void become_leader();
  void leave_role();
  void on_vote_request(const Message& message, const VoteRequest& request);
  bool yields_to(const Message& message, const VoteRequest& request) const;
  void on_vote_response(const Message& message, const VoteResponse& response);
  void on_removed(const Message& message, const Removed& removed);
  void answer_removed(const Message& message);

  // follower.cc
  bool follow(ReplicaId leader);
  void on_append(const Message& message, const Append& append);
  bool well_formed(const Message& message, const Append& append) const;
  bool contradicts_commit(Index index, Term term) const;
  Index first_contradiction(const Append& append) const;
  void stop_ahead(ReplicaId leader, Index index);
  void accept(const Append& append);
  void reject(ReplicaId leader, const Append& append);
  void on_heartbeat(const Message& message, const Heartbeat& heartbeat);
  void on_install_snapshot(const Message& message, const InstallSnapshot& install);
  void flush_ack();
  void append_entries(std::span<const Entry> entries);
  void commit_to(Index index);
  void remember_terms();

  // replication.cc
  void tick_leader();
  bool disk_stalled() const;
  void tick_snapshots();
  void append_own(EntryKind kind, Payload data);
  Refusal refuses_proposal(std::size_t bytes) const;
  void begin_round();
  bool quorum_is_active();
  void on_append_response(const Message& message, const AppendResponse& response);
  void on_heartbeat_response(const Message& message, const HeartbeatResponse& response);
  void acked(ReplicaId peer, Progress& progress, Index index);
  void maybe_commit();
  void release_deferred();
  void flush_leader();
  void replicate_to(ReplicaId peer, Progress& progress);
  bool send_append(ReplicaId peer, Progress& progress, bool even_empty);
  void ask_for_snapshot(ReplicaId peer, Progress& progress);
  void send_commit(ReplicaId peer, Progress& progress);
  void step_down(Event::Kind why, bool hand_over);

  // config_change.cc
  void config_appended(Index index, const Config& config);
  void sync_progress();
  void config_committed();
  void tick_departing();
  void forget_departed();

  // read.cc
  void leader_read(ReplicaId from, std::uint64_t id);
  void on_read_request(const Message& message, const ReadRequest& request);
  void on_read_response(const Message& message, const ReadResponse& response);
  void release_early_reads();
  void release_reads();
  void update_anchor();
  void answer_read(const WaitingRead& read);
  void fail_reads();
  void tick_reads();
  std::uint64_t quorum_round() const;

  // transfer.cc
  void tick_transfer();
  void end_transfer();
  void continue_transfer();
  void on_timeout_now(const Message& message);
  void hand_over();

  const Options options_;
  Random random_;
  Log log_;
  ConfigHistory configs_;

  // Hard state.
  Term term_ = 0;
  ReplicaId vote_;
  Index commit_ = 0;
  bool hard_state_dirty_ = false;
  std::uint64_t hard_state_write_ = 0;  ///< the write that makes term and vote durable

  // All roles.
  Role role_ = Role::kFollower;
  ReplicaId leader_;
  std::uint64_t ticks_ = 0;
  std::uint64_t now_ = 0;
  std::uint32_t election_elapsed_ = 0;
  std::uint32_t election_timeout_ = 0;  ///< randomized, in ticks
  Index applied_ = 0;
  Index handed_to_apply_ = 0;
  std::size_t applying_bytes_ = 0;
  std::deque<Sized> applying_;
  /// The first known committed entry of each recent term. They outlive compactions, not restarts.
  std::deque<std::pair<Index, Term>> term_starts_;

  // Followers.
  std::uint32_t leader_silence_ = 0;  ///< ticks since the leader was heard
  bool leader_link_broken_ = false;
  /// The last index up to which our log is known to match the leader's. These entries may not be
  /// durable yet.
  Index matched_ = 0;
  bool ack_owed_ = false;
  bool is_ahead_ = false;
  Candidacy candidacy_ = Candidacy::normal;
  bool needs_snapshot_ = false;  ///< see Restart::needs_snapshot
  /// The last index acked to the leader. Used to avoid sending the same ack again while a sync is
  /// pending.
  Index last_ack_ = 0;

  // Candidates.
  std::map<ReplicaId, bool> votes_;
  bool own_vote_pending_ = false;

  // Leaders.
  std::map<ReplicaId, Progress> progress_;  ///< one per other member or replica in `departing_`
  /// Removed replicas, each with the ticks since its removal was committed.
  std::map<ReplicaId, std::uint32_t> departing_;
  std::uint32_t heartbeat_elapsed_ = 0;
  std::uint64_t round_ = 0;
  /// The number and start time of recent heartbeat rounds, from which lease_anchor() is derived.
  std::deque<std::pair<std::uint64_t, std::uint64_t>> round_stamps_;
  std::optional<std::uint64_t> anchor_;
  std::deque<Sized> uncommitted_;
  std::size_t uncommitted_bytes_ = 0;
  ReplicaId transferee_;
  std::uint32_t transfer_ticks_ = 0;
  bool timeout_now_sent_ = false;
  Index own_term_start_ = 0;  ///< index of this leader's first no-op
  std::uint64_t deferred_at_ = 0;
  Index released_ = 0;  ///< entries up to this index may go to all followers (see Options::thrifty)
  std::size_t unreleased_bytes_ = 0;  ///< size of the entries after released_
  Index urgent_ = 0;  ///< followers are told of commits up to this index at once (see hurry())

  ReadQueue reads_;
  std::uint64_t next_read_id_;

  std::deque<Held> held_;
  Ready pending_;  ///< the next Ready; ready() adds its write and the committed entries
};

}  // namespace skald::raft
