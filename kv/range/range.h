// One replica of a range. It drives Raft, checks requests against their command channel and the
// range epoch, and applies committed commands to the state machine.
//
// Owned by a StoreHost. A Range does no I/O: it takes inputs such as ticks and messages, and
// returns a RangeReady that tells the caller what to do. A replica that was created by an incoming
// Raft message is *uninitialised*. It has no data yet, but can vote while it waits for its first
// snapshot. The same holds after StoreHost::discard().
//
// Bounds (see RangeOptions):
// * log in memory: keep_entries before the flushed index, or hold_entries for a lagging follower
// * older log on disk: hold_bytes and HoldLimits
// * proposals: Raft's byte limits and unapplied_entries
// * reads: raft::Options::reads_max
#pragma once

#include <cstdint>
#include <deque>
#include <flat_map>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "config/base/random.h"
#include "config/base/reuse.h"
#include "kv/raft/raft.h"
#include "kv/range/applier.h"
#include "kv/range/replica_log.h"
#include "kv/range/reply.h"
#include "kv/range/requests.h"
#include "kv/range/serve_lease.h"
#include "kv/range/slow_disk.h"
#include "kv/store/log_types.h"
#include "kv/timing.h"

namespace skald::range {

struct RangeOptions {
  raft::Options raft;
  StoreId store;
  /// Number of log entries that are kept for slow followers even though their results are already
  /// flushed to the data store.
  std::uint64_t keep_entries = 1000;
  /// The leader keeps the log entries that an active follower needs in memory only if the follower
  /// lags by at most this many entries.
  std::uint64_t hold_entries = 10'000;
  /// The maximum bytes of old log entries that are kept on disk for lagging followers; 0 keeps
  /// none. A follower that falls further behind needs a new snapshot.
  std::uint64_t hold_bytes = 0;
  /// A learner may become a voter once it lags by at most this many log entries.
  std::uint64_t catch_up_entries = 100;
  /// Time limits of a membership change. Learners have catch_up_ticks to catch up. Then a majority
  /// of the new voters has trial_ticks to write a test entry.
  std::uint32_t catch_up_ticks = timing::kCatchUpTicks;
  std::uint32_t trial_ticks = timing::kTrialTicks;
  /// After this long without a leader, a replica asks whether it is still a member.
  std::uint32_t ask_ticks = timing::kAskMembershipTicks;
  /// Maximum number of log entries that may wait to be applied. Beyond that, the leader refuses new
  /// commands with kBusy.
  std::uint64_t unapplied_entries = 20'000;
  /// The duration of serve leases (serve_lease.h). Replies to commands wait until the result is
  /// visible on every replica that holds a lease. 0: no leases; replies leave when the command is
  /// applied.
  std::uint64_t serve_lease_us = 0;
  /// The interval between a replica's requests for a serve lease.
  std::uint32_t report_ticks = timing::kLeaseReportTicks;
  /// The highest level of commands that this store understands. Tests change it to simulate other
  /// releases.
  std::uint32_t level = kRelease.level;
};

/// Limits of the old log that a range keeps on disk, besides RangeOptions::hold_bytes.
struct HoldLimits {
  std::uint64_t bytes = UINT64_MAX;
  /// Applies when no follower has used that log for timing::kUnusedLogTicks.
  std::uint64_t unused_bytes = UINT64_MAX;
  /// The entries up to here may hold erased data. They are kept only for followers that answer.
  raft::Index erased_to = 0;
};

/// A snapshot that has arrived completely but is not installed yet. It holds the state at `meta`,
/// in key spaces of the data store that nothing else uses.
struct StagedSnapshot {
  raft::SnapshotMeta meta;
  store::ReplicaRecord record;
  Descriptor descriptor;
};

/// The stored state from which a replica is created.
struct RangeStart {
  store::ReplicaKey key;
  store::HardState hard_state;
  raft::MemoryLog log;
  /// The replica's applied state. An uninitialised replica has none.
  struct State {
    store::ReplicaRecord record;
    store::Applied applied;
    Descriptor descriptor;
  };
  std::optional<State> state;
  /// Normally 0. If a crash has undone a split in the data store, this is the log index of that
  /// split. The replica accepts no snapshot until it has replayed its log this far, because the
  /// replay recreates the child range's data.
  raft::Index replay_to = 0;
  std::uint64_t discarded_conf_ver = 0;  ///< see Discard (tombstone.h)
  /// Without a state: the data is lost, but the log is sound. The replica votes and acks.
  bool has_lost_data = false;
};

/// The work that a Range wants done. The caller carries it out in field order.
///
///  - `serve_until_us`: set when it has changed. This replica's state may be used for matches until
///    then, by the clock of tick(); ~0 means without limit. Readers must learn the new value before
///    the messages leave.
///  - `messages` may leave at once.
///  - `install`: write *and flush* the switch to its data (DataBatch::install) before `log` is
///    appended.
///  - `abandon`: a staged snapshot is not wanted; free its spaces.
///  - `log`: sync it together with the writes of other ranges. Then call
///    Range::written(write_number), unless that number is 0.
///  - `fetch`: after all earlier writes, read held entries from this index on; call
///    Range::fetched().
///  - `replies` may leave at once; their data is in the batches of earlier applies.
///  - `effects` come from applied commands. Effects for leaders appear only if this replica leads.
///  - `snapshots`: send them; see raft/ready.h.
///  - If Range::has_entries(), call apply() and write its batch to the data store.
struct RangeReady {
  struct Message {
    StoreId to;
    raft::Message message;
  };
  struct Answer {
    std::uint64_t id = 0;
    Reply reply;
  };

  struct Report {
    StoreId leader;
    LeaseHolder::Report report;
  };
  struct Grant {
    StoreId to;
    ReplicaId replica;
    std::uint64_t number = 0;
    std::uint64_t duration_us = 0;
  };

  std::optional<std::uint64_t> serve_until_us;
  std::vector<Message> messages;
  std::optional<Report> report;
  std::vector<Grant> grants;
  std::optional<StagedSnapshot> install;
  std::optional<StagedSnapshot> abandon;
  std::optional<store::ReplicaWrite> log;
  std::uint64_t write_number = 0;
  std::optional<raft::Index> fetch;
  std::vector<Answer> replies;
  std::vector<ApplyResult::Effect> effects;
  std::vector<raft::SnapshotRequest> snapshots;
  std::vector<raft::Event> events;
  /// Tells the caller to ask other stores whether this replica has been removed from the range.
  bool ask_membership = false;

  void clear() {
    reuse<kFewReusedBytes>(serve_until_us, messages, report, grants, install, abandon, log,
                           write_number, fetch, replies, effects, snapshots, events,
                           ask_membership);
  }
};

class Range {
 public:
  /// `machine` is null if the replica has no data yet, that is, if `start.state` is absent.
  Range(const RangeOptions& options, RangeStart start, std::unique_ptr<Machine> machine,
        Random random);
  Range(const Range&) = delete;
  Range& operator=(const Range&) = delete;

  // Inputs. Call ready() after any of them.

  /// `now_us` comes from the monotonic clock.
  void tick(std::uint64_t now_us);
  void step(StoreId from, const raft::Message& message);
  /// Handles a complete snapshot from the leader of `term`. `machine` is a new state machine that
  /// will hold the snapshot's state.
  void step_snapshot(ReplicaId from, raft::Term term, StagedSnapshot staged,
                     std::unique_ptr<Machine> machine);
  void request(const DataRequest& request, std::uint64_t wall_us);
  void read(const ReadRequest& request);
  /// Answers all open reads with kNoRange.
  void refuse_reads();
  void manage(const ManageRequest& request, std::uint64_t wall_us);
  /// Makes the state machine emit its unfinished work for other ranges (its intents) again. Does
  /// nothing unless this replica is the leader.
  void repeat_intents();
  void campaign() { raft_.campaign(); }
  /// A replica without data does not know the members for sure, and so never campaigns.
  void campaign_last() {
    raft_.set_candidacy(initialised() ? raft::Raft::Candidacy::last : raft::Raft::Candidacy::never);
  }
  /// Returns the best store to transfer leadership to: the store of the most up-to-date live voter.
  /// Returns nothing if this replica is not the leader, or has not heard from another voter lately.
  /// A near one goes before a far one, unless it is still catching up.
  std::optional<StoreId> successor(
      const std::function<std::uint64_t(StoreId)>& round_trip_us) const;
  void store_disconnected(StoreId store);
  void written(std::uint64_t write_number);
  /// Reports that the data store has flushed everything up to `applied`. May be repeated.
  void flushed(const store::Applied& applied, HoldLimits limits = {});
  raft::Index first_held_index() const { return view_.first_index(); }
  /// The size of the old entries that are only on disk.
  std::uint64_t held_log_bytes() const { return view_.held_bytes(); }
  void fetched(std::vector<raft::Entry> entries) { view_.fetched(std::move(entries)); }
  void snapshot_progress(ReplicaId to) { raft_.snapshot_progress(to); }
  void snapshot_finished(ReplicaId to, raft::Index index, bool ok) {
    raft_.snapshot_finished(to, index, ok);
  }

  /// Reports that topic matching now sees the entries up to `index`. Call this after rebuilds and
  /// applies. For entries that do not change the state machine, the range calls it itself.
  void published(raft::Index index);
  void on_report(ReplicaId replica, raft::Term term, const LeaseHolder::Report& report);
  void on_grant(std::uint64_t number, std::uint64_t duration_us);
  /// Permanently gives up the serve lease. Call it when the process is shutting down.
  void surrender();

  /// Completes the output. The caller takes what it holds, and clears it before the next input.
  RangeReady& ready();

  // Calls to the state machine.

  /// True if the state machine must be reloaded from the data store before it can apply entries.
  /// Load the range's bookkeeping records first (rebuild_local), then its data records in key order
  /// (rebuild_chunk).
  bool needs_rebuild() const { return rebuilding_; }
  /// Begins an incremental rebuild. Returns the previous state if a snapshot has replaced it, and
  /// null otherwise. Freeing a large state is slow, so the caller may do that on another thread. If
  /// this function is not called, rebuild_finish() frees the previous state.
  std::unique_ptr<Applier> begin_rebuild();
  /// True from begin_rebuild() until the rebuild finishes, or a newer snapshot cancels it.
  bool rebuild_is_under_way() const { return rebuilding_ && rebuild_begun_; }
  Status rebuild_local(std::string_view key, std::string_view value);
  Status rebuild_chunk(std::span<const Record> records);
  void rebuild_finish();

  bool has_entries() const { return !committed_.empty() && !rebuilding_ && !installing_; }
  /// True if it has something to rebuild or to apply, now or after a wait. Only the constructor,
  /// written() and ready() make it true.
  bool is_unfinished() const { return rebuilding_ || !committed_.empty(); }
  /// Applies committed entries, roughly `bytes_max` of them. `result` must be clear. Its batch
  /// must go into the data store before anything else of this range.
  void apply(std::size_t bytes_max, ApplyResult& result);
  /// Skips the log entry that this replica could not apply. The caller must flush the returned
  /// batch, so that the skip survives a crash, and then recreate the replica from its stored state.
  Result<store::DataBatch> pass_over();

  // State.

  const store::ReplicaKey& key() const { return key_; }
  ReplicaId id() const { return key_.replica; }
  bool is_installing() const { return installing_.has_value() || staged_.has_value(); }
  const raft::MemoryLog& durable_log() const { return view_.memory(); }
  bool initialised() const { return applier_ != nullptr; }
  /// Requires: initialised().
  const Descriptor& descriptor() const { return applier_->descriptor(); }
  const Applier& applier() const { return *applier_; }
  Machine& machine() { return applier_->machine(); }
  Epoch epoch() const {
    return applier_ ? applier_->descriptor().epoch : Epoch{discarded_conf_ver_, 0};
  }
  const raft::Raft& raft() const { return raft_; }
  bool leads() const { return raft_.leads(); }
  /// The time until which this replica may be used for topic matching (serve_lease.h).
  std::uint64_t serve_until_us() const;
  const std::optional<Error>& halted() const { return halted_; }
  /// True if this replica is the leader and has applied an entry of its own term. Turns false as
  /// soon as leadership is lost, even before ready() tells the state machine.
  bool leads_up_to_date() const { return leading_ && raft_.leads(); }
  /// True if the members are not changing: the latest configuration in the log has been applied,
  /// and is not a joint one.
  bool settled() const;
  /// True if this replica was once a member, but is missing from the applied configuration. Being
  /// missing is not enough, because a new replica may start from a snapshot taken before it was
  /// added.
  bool removed() const;
  bool replayed() const;
  bool has_slow_disk() const { return disk_.is_slow(); }
  std::optional<StoreId> store_of(ReplicaId replica) const;
  /// True if the replica on `store` certainly holds no serve lease. Only the leader can know this,
  /// so followers always return false.
  bool has_lapsed(StoreId store) const;
  /// Defers the followers on the same stores as `other` does (raft::Options::thrifty). Does nothing
  /// unless both lead, have their voters on the same stores, and no commit is under way here.
  void defer_like(const Range& other);

 private:
  struct Proposed {
    raft::Term term = 0;
    std::uint64_t id = 0;  ///< 0 if it needs no reply, or has got one
  };
  struct PendingRead {
    std::uint64_t id = 0;
    CommandChannelId channel;
  };
  struct Change {
    enum class Phase : std::uint8_t { kLearners, kCatchUp, kVoters };

    std::uint64_t id = 0;
    Phase phase = Phase::kLearners;
    std::vector<ReplicaId> voters;    ///< the target voters
    std::vector<ReplicaId> learners;  ///< the target learners
    std::uint32_t ticks = 0;
    /// Index of the no-op that tests whether the new voters can write; 0: none yet.
    raft::Index trial = 0;
    std::uint32_t trial_ticks = 0;
  };

  void reply(std::uint64_t id, Outcome outcome) { reply(id, Reply{outcome, {}, 0, {}, {}}); }
  void reply(std::uint64_t id, Reply reply);
  Reply refusal(raft::Refusal refusal) const;
  Reply stale() const;
  std::string stamped(decltype(Command::body) body, std::uint32_t level, std::uint64_t wall_us);
  void propose(std::uint64_t id, std::string bytes);
  void learn_stores(const raft::Entry& entry);
  store::ReplicaWrite log_write(raft::Write&& write);
  void answer_proposals(std::vector<ApplyResult::Answer>& answers);
  void take_committed(std::vector<raft::Entry>& entries);
  void leadership();
  void answer_reads();
  void tick_membership();
  void answer(std::uint64_t id, raft::Index index, Reply reply);

  // range_serve.cc
  bool serves() const { return options_.serve_lease_us != 0; }
  bool alone() const;
  void tick_serve(std::uint64_t now_us);
  void release_replies();
  void end_granting();
  void take_serve();
  void note_holders();

  // range_manage.cc
  void manage_body(std::uint64_t id, const ChangeReplicas& change, std::uint64_t wall_us);
  void manage_body(std::uint64_t id, const SplitAt& split, std::uint64_t wall_us);
  void manage_body(std::uint64_t id, const TransferTo& transfer, std::uint64_t wall_us);
  void manage_body(std::uint64_t id, const SetLevel& level, std::uint64_t wall_us);
  void manage_body(std::uint64_t id, const EndEpoch& end, std::uint64_t wall_us);
  ReplicaId replica_for(StoreId store);
  raft::Refusal propose_members(const std::vector<ReplicaId>& voters,
                                const std::vector<ReplicaId>& learners);
  void tick_change();
  void continue_change();
  void end_change(Reply reply);
  bool caught_up(ReplicaId replica) const;
  bool try_voters();
  void maybe_truncate(const store::Applied& applied);
  bool is_needed(raft::Index index) const;
  void cut_held(bool cuts_all = false);
  bool advances(ReplicaId replica);

  const RangeOptions options_;
  const store::ReplicaKey key_;
  const raft::Index replay_to_;
  const std::uint64_t discarded_conf_ver_;
  ReplicaLog view_;
  std::unique_ptr<Applier> applier_;
  bool rebuild_begun_ = false;
  bool rebuilding_ = false;
  /// The store of each known replica, learned from configurations and from incoming messages.
  std::map<ReplicaId, StoreId> stores_;
  raft::Raft raft_;

  std::deque<raft::Write> issued_;
  std::vector<raft::Entry> committed_;
  /// A snapshot that was passed to Raft, and that Raft has not accepted yet.
  std::optional<StagedSnapshot> staged_;
  std::unique_ptr<Applier> replaced_;
  /// The new state machine that will hold the state of the staged or installing snapshot.
  std::unique_ptr<Machine> next_machine_;
  /// A snapshot that the StoreHost is installing, and that is not durable yet.
  std::optional<StagedSnapshot> installing_;
  std::optional<store::LogBase> truncate_;
  std::flat_map<raft::Index, Proposed> proposed_;
  std::map<std::uint64_t, PendingRead> reads_;  ///< keyed by the context passed to Raft::read()
  /// Reads that wait for their index to be applied.
  std::multimap<raft::Index, PendingRead> due_reads_;
  std::uint64_t next_read_ = 1;
  std::optional<Change> change_;
  std::uint64_t ids_given_ = 0;  ///< number of replica ids assigned in the term `ids_term_`
  raft::Term ids_term_ = 0;
  std::uint64_t last_stamp_us_ = 0;
  bool leading_ = false;
  bool was_member_ = false;
  std::uint32_t leaderless_ticks_ = 0;
  std::optional<Error> halted_;
  struct Follower {
    std::uint64_t heard = 0;  ///< the tick of the follower's last message
    /// The snapshot sent to this follower reaches at least this log index.
    raft::Index copied_from = 0;
    raft::Index match = 0;    ///< as advances() saw it last
    std::uint64_t moved = 0;  ///< the tick at which `match` changed
  };
  /// The leader's record of each follower. Filled only while this replica leads.
  std::map<ReplicaId, Follower> followers_;
  std::uint64_t ticks_ = 0;
  HoldLimits hold_limits_;
  std::uint64_t held_used_ = 0;  // the last tick at which the held log was empty, cut or of use
  SlowDisk disk_;
  RangeReady pending_;

  struct Held {
    raft::Index index = 0;
    std::uint64_t id = 0;
    std::uint64_t since_us = 0;
    Reply reply;
  };
  LeaseHolder lease_;
  /// Grants serve leases. Exists only on a leader, from its first tick after the election.
  std::optional<LeaseGranter> granter_;
  raft::Term granter_term_ = 0;
  std::flat_map<ReplicaId, LeaseHolder::Report>
      asked_;  ///< lease requests to answer at the next tick
  /// Replies that wait until all lease holders see their result, by log index.
  std::deque<Held> held_;
  std::uint32_t report_ticks_ = 0;
  bool report_due_ = false;
  std::uint64_t now_us_ = 0;
  std::uint64_t serve_told_us_ = 0;
  bool members_changed_ = true;         ///< the members may have changed since the last tick
  std::uint64_t members_since_us_ = 0;  ///< the set of members is unchanged since this time
};

}  // namespace skald::range
