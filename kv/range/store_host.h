// The ranges of one store: sorts inputs by replica (input.h), creates and destroys replicas, and
// combines their writes into one group commit.
//
// Used from one thread. A StoreHost does no I/O itself. It returns a HostReady that tells its owner
// (the shell) what to write to the data store and the log store. The order of these writes survives
// a crash at any point:
//
//  - After a crash, a replica's data may be ahead of its log, but never behind the log's base. A
//    snapshot install or a bootstrap is flushed to the data store before the log is written, and
//    committed entries may be applied before they are synced here. If the data is ahead, start()
//    restarts the log at the applied index.
//  - A split writes an ordinary, unflushed batch to the data store, and the child's Birth
//    (tombstone.h) to the log store. If a crash undoes the batch, start() sets the child's log
//    aside (a PendingChild), and the parent replays its own log up to the split. Until then,
//    nothing may replace the parent's data.
//  - A replica is destroyed only on proof that it was removed, in three steps. First the data store
//    is flushed, because a child may depend on an unflushed split of this replica. Then one commit
//    deletes the log and writes the tombstone. The replica's data is deleted last.
//  - A replica discards its data in the same three steps. Its commit restarts the log and marks it.
//
// Bounds: incoming messages can create at most kMaxUninitialised replicas that have no data yet.
#pragma once

#include <cstdint>
#include <deque>
#include <flat_map>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "config/base/reuse.h"
#include "kv/range/input.h"
#include "kv/range/messages.h"
#include "kv/range/range.h"
#include "kv/range/tombstone.h"

namespace skald::range {

inline constexpr std::size_t kMaxUninitialised = 1000;

struct HostOptions {
  RangeOptions range;  ///< options for all replicas; `range.store` must be set to this store
  store::StoreNumber number = 0;
  std::function<std::unique_ptr<Machine>()> make_machine;
};

/// The contents of the log store and the data store at startup.
struct HostStart {
  struct Log {
    store::ReplicaKey key;
    store::ReplicaLog log;
    std::vector<store::LogEntry> entries;
  };
  std::vector<Log> logs;
  std::vector<std::pair<store::ReplicaRecord, store::Applied>> data;
  std::vector<store::StoreRecord> records;
  bool has_lost_data = false;  ///< see RangeStart; it concerns the logs that `data` lacks
};

/// A request to read log entries in [from, to), as many as can be read in a few milliseconds.
struct LogFetch {
  store::ReplicaKey key;
  raft::Index from = 0;
  raft::Index to = 0;
};

/// The work that a StoreHost wants done. The shell carries it out in field order, and does the
/// writes of one HostReady before those of the next.
///
///  - `serve`: see RangeReady::serve_until_us. The time is also 0 when the replica is gone.
///  - `packets` may leave at once.
///  - `data`: write each batch separately. Then, if `flush` is set, flush the data store.
///  - `abandon`: free these spaces of unwanted snapshots.
///  - `log`: sync it. Then call StoreHost::logged(commit), unless `commit` is 0.
///  - `fetches`: read them from the log after all earlier writes. Then call StoreHost::fetched().
///  - `replies` and `effects` may leave at once.
struct HostReady {
  struct Effect {
    RangeId range;
    ApplyResult::Effect effect;
  };
  struct Snapshot {
    RangeId range;
    ReplicaId from;
    raft::SnapshotRequest request;
    StoreId to;
  };
  struct Event {
    RangeId range;
    ReplicaId replica;
    raft::Event event;
  };

  struct Serve {
    RangeId range;
    std::uint64_t until_us = 0;
  };

  std::vector<Serve> serve;
  std::vector<Packet> packets;
  std::vector<store::DataBatch> data;
  bool flush = false;
  std::vector<store::Space> abandon;
  store::WriteSet log;
  std::uint64_t commit = 0;
  std::vector<LogFetch> fetches;
  std::vector<RangeReady::Answer> replies;
  std::vector<Effect> effects;
  std::vector<Snapshot> snapshots;
  std::vector<Event> events;
  std::vector<SnapshotAck> acks;  ///< acks received for the snapshots that this store is sending

  bool empty() const {
    return serve.empty() && packets.empty() && data.empty() && !flush && abandon.empty() &&
           log.empty() && fetches.empty() && replies.empty() && effects.empty() &&
           snapshots.empty() && events.empty() && acks.empty();
  }
  void clear() {
    reuse(serve, packets, data, flush, abandon, log.replicas, log.records, commit, fetches, replies,
          effects, snapshots, events, acks);
  }
};

/// The inputs of some replicas, with at most one element for each range.
using InputsByRange = std::vector<std::pair<RangeId, Inputs>>;

struct HostCounters {
  std::uint64_t created = 0;  ///< uninitialised replicas created
  std::uint64_t destroyed = 0;
  std::uint64_t discarded = 0;
  std::uint64_t splits = 0;  ///< child replicas created here by splits
  /// Splits that created no replica here, because the child's replica already existed or had been
  /// destroyed.
  std::uint64_t splits_void = 0;
  std::uint64_t strays = 0;   ///< Raft messages dropped because they match no replica here
  std::uint64_t refused = 0;  ///< replicas not created because of kMaxUninitialised
};

class StoreHost {
 public:
  StoreHost(HostOptions options, Random random) : options_(std::move(options)), random_(random) {}

  /// Call this once, before anything else. Returns an Error for the operator if the data and the
  /// log are inconsistent.
  Status start(HostStart found);
  /// Creates the first replicas of a key space. Call it with the same descriptor on every store
  /// that the descriptor names. `space` and `local_space` must be newly allocated in the data
  /// store.
  void bootstrap(const Descriptor& descriptor, store::Space space, store::Space local_space);

  /// `now_us` is the monotonic clock, `wall_us` the node's wall time.
  void tick(std::uint64_t now_us, std::uint64_t wall_us);
  /// Sets the wall time for the timestamps of new commands. The time may go back when a starting
  /// node adopts the other nodes' clock, but a range never lets its timestamps decrease.
  void set_wall(std::uint64_t wall_us) { wall_us_ = wall_us; }
  void receive(Packet packet);
  /// Sets the cluster's stores of this kind, as learned from gossip. A replica without data knows
  /// no members, so it asks these stores whether it has been removed.
  void set_peers(std::set<StoreId> peers) { peers_ = std::move(peers); }
  /// Asks these stores whether the local replica is still a member of its range. It is destroyed
  /// only if an answer proves its removal.
  void ask_membership(RangeId range, const std::set<StoreId>& stores);
  void store_disconnected(StoreId store);
  void request(RangeId range, DataRequest request);
  void read(RangeId range, const ReadRequest& request);
  void manage(RangeId range, ManageRequest request);
  /// Moves the inputs that the functions above have queued for each replica into `all`, and reuses
  /// the memory of those that it held. The caller must pass them to the replicas (step() in
  /// input.h) before it calls take_ready().
  void take_inputs(InputsByRange& all);
  bool has_inputs() const { return !addressed_.empty(); }
  /// Takes the inputs and steps the replicas with them. For callers that do not run each replica in
  /// an actor of its own.
  void step_ranges();

  void logged(std::uint64_t commit);
  /// Reports that topic matching now sees the range's entries up to `index`. Only stores that use
  /// serve leases need to call this; see Range::published.
  void published(RangeId range, raft::Index index);
  void flushed(RangeId range, const store::Applied& applied, HoldLimits limits = {});
  void fetched(const store::ReplicaKey& key, std::vector<raft::Entry> entries);
  /// Gives up the serve leases of all local replicas. Call it when the process is shutting down.
  void surrender();
  void repeat_intents();
  void snapshot_arrived(RangeId range, ReplicaId to, ReplicaId from, raft::Term term,
                        StagedSnapshot staged);
  /// Deletes the data and the log of replica `to`, because the snapshot `meta` from the leader of
  /// `term` does not fit beside them. The replica becomes uninitialised, but keeps its vote
  /// (raft::Restart::needs_snapshot). Does nothing unless the replica lacks that snapshot's last
  /// entry: only then does a quorum without it hold all that it has. Replicas with serve leases
  /// keep their data, because the node reads it.
  void discard(RangeId range, ReplicaId to, raft::Term term, const raft::SnapshotMeta& meta);
  void snapshot_progress(RangeId range, ReplicaId to);
  void snapshot_finished(RangeId range, ReplicaId to, raft::Index index, bool ok);
  /// Recovers a range that has permanently lost its quorum, by making the local replica its only
  /// voter (recovery.cc). Log entries that this replica lacks are lost. Returns an Error if
  /// recovery is impossible.
  Status recover(RangeId range);
  /// Skips the entry at `index`, which cannot be applied, and continues with `index` + 1. The other
  /// replicas have to do the same. Returns an Error unless the replica here has halted at `index`.
  Status pass_over(RangeId range, raft::Index index);

  /// Requires: `ready` is clear. Its memory is reused.
  void take_ready(HostReady& ready);

  /// to_rebuild() lists the ranges whose machine must be rebuilt, to_apply() those with entries to
  /// apply. The latter reuses the memory of `spare`.
  std::vector<RangeId> to_rebuild() const;
  std::vector<RangeId> to_apply(std::vector<RangeId> spare = {}) const;
  /// Applies about `bytes_max` of the range's committed entries. Write the returned batch to the
  /// data store at once; it is valid until the next call. A split calls `allocate`, which must
  /// return an unused space of the data store.
  store::DataBatch& apply(RangeId range, std::size_t bytes_max,
                          const std::function<store::Space()>& allocate);

  Range* find(RangeId range);
  /// True if the local replica holds a serve lease, and so may be used for topic matching. `now_us`
  /// is on the same clock as in tick().
  bool may_serve(RangeId range, std::uint64_t now_us);
  const std::map<RangeId, std::shared_ptr<Range>>& ranges() const { return ranges_; }
  /// Grows whenever ranges() changes.
  std::uint64_t version() const { return next_instance_ + counters_.destroyed; }
  std::optional<ReplicaId> tombstone(RangeId range) const;
  StoreId store() const { return options_.range.store; }
  const HostCounters& counters() const { return counters_; }
  /// Decides whether to accept, postpone or refuse an incoming snapshot for the local replica `to`.
  SnapshotAck::Status judge_snapshot(const Descriptor& descriptor, ReplicaId to) const;

 private:
  struct PendingChild {
    HostStart::Log found;
    Birth birth;
  };
  struct Issued {
    std::uint64_t commit = 0;
    RangeId range;
    std::uint64_t instance = 0;
    std::uint64_t write_number = 0;
    /// True if the commit deletes the replica's log. The replica's data is deleted once the commit
    /// is synced.
    bool destroyed = false;
  };
  struct Slot {
    std::uint64_t instance = 0;
    bool dying = false;
    std::uint64_t born = 0;   ///< the tick at which the replica was created
    StoreId maker;            ///< the store whose message created the replica
    std::set<StoreId> hints;  ///< stores that may know if the replica is still a member
    Inputs inputs;
    std::optional<RangeStart> successor{};  ///< set if it is dying only to discard its data
  };

  store::ReplicaKey key(RangeId range, ReplicaId replica) const {
    return {options_.number, range, replica};
  }
  Range& add(RangeStart start);
  static raft::MemoryLog log_of(const HostStart::Log& found);
  raft::Index replay_floor(const store::ReplicaKey& key) const;
  void touch(RangeId range);
  void note_unfinished(RangeId id, const Range& range);
  void address(RangeId range, Input input);
  bool can_ask(RangeId range, std::uint64_t request);
  void post(StoreId to, bool control, Body body);

  // host_start.cc
  Status start_record(const store::StoreRecord& record);
  Status start_data(const store::ReplicaRecord& record, const store::Applied& applied,
                    const HostStart::Log* found);
  Status start_log(const HostStart::Log& found, bool has_lost_data);

  // host_messages.cc
  void on(StoreId from, RaftMessage& body);
  void on(StoreId from, const MembershipQuery& body);
  void on(StoreId from, const MembershipAnswer& body);
  // Does nothing, because the host's owner passes snapshot chunks to SnapshotReceivers.
  void on(StoreId from, const SnapshotChunk&) { static_cast<void>(from); }
  void on(StoreId from, const SnapshotAck& body);
  void on(StoreId from, const VisibleReport& body);
  void on(StoreId from, const LeaseGrant& body);
  Range* make_for(StoreId from, const RaftMessage& body);
  void ask_membership(Range& range);
  bool is_proof(const Range& range, const MembershipAnswer& answer) const;
  void destroy(Range& range, const Descriptor& last_known);
  void answer_queries(Range& range, std::vector<RangeReady::Answer>& replies);
  void finish_removals(HostReady& ready);

  void take(RangeId id, HostReady& ready);
  void take(Range& range, std::uint64_t instance, RangeReady& from, HostReady& ready);
  void logged(const Issued& issued);
  void split(Range& parent, SplitOff split, store::DataBatch& batch,
             const std::function<store::Space()>& allocate);
  bool wants_child(RangeId child, ReplicaId replica);

  const HostOptions options_;
  Random random_;
  std::map<RangeId, std::shared_ptr<Range>> ranges_;
  std::map<RangeId, Slot> slots_;
  std::map<RangeId, PendingChild> pending_children_;
  std::map<RangeId, Tombstone> tombstones_;
  std::set<StoreId> peers_;
  std::vector<RangeId> addressed_;    ///< ranges with pending inputs
  std::vector<Inputs> spare_inputs_;  ///< empty, for their memory
  std::vector<RangeId> touched_;      ///< sorted; ranges that may have output
  std::vector<RangeId> taking_;       ///< the former touched_, during take_ready()
  std::vector<RangeId> unfinished_;   ///< sorted; includes each range that is_unfinished()
  std::flat_map<std::pair<StoreId, bool>, Packet> outbox_;
  HostReady pending_;
  ApplyResult applied_;
  /// The replicas' writes that are not synced yet, in the order of their group commits.
  std::deque<Issued> issued_;
  std::vector<store::ReplicaWrite> births_;
  std::vector<RangeId> dying_;  ///< replicas to destroy with the next commit
  std::uint64_t next_commit_ = 1;
  std::uint64_t next_instance_ = 1;
  std::uint64_t wall_us_ = 0;
  std::uint64_t ticks_ = 0;

  struct Query {
    StoreId from;
    RangeId range;
    ReplicaId replica;
  };
  /// Membership queries from other stores that wait for a linearizable read, keyed by the read's
  /// request id. These ids have the top bit set.
  std::map<std::uint64_t, Query> queries_;
  std::uint64_t next_query_ = std::uint64_t{1} << 63;
  HostCounters counters_;
};

}  // namespace skald::range
