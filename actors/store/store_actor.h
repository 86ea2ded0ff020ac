// One store of this node: its ranges, their data, and the thread that all of them live on.
//
// Pinned to a loop of its own without sockets, together with one replica actor for each range
// (replica_actor.h), which it calls and which call it directly. It steps the StoreHost, carries out
// what that says in the order of HostReady's comment, applies, and answers each asker with one
// message a round. The log goes to the disk thread (log_writer.h), long work on the data to
// Background.
//
// In a cluster its ranges have replicas on other nodes, and some ranges are only there. Actors of
// this node ask all of them here: what another node's store leads is passed on to it
// (store_peers.h), and its reply comes back the same way.
//
// A data engine that fails is poisoned. The actor then drops the host, reopens the data, which goes
// back to its last flush, and starts again from the log: what was in flight is asked again by the
// lanes. It tries once a second until the disk lets it.
//
// With nothing asked for a while it ticks more slowly: wakeups are
// most of what an idle node costs. awake() comes before whatever the ranges are asked.
//
// Bounds: what is asked and not answered is bounded by the lanes' windows and by Raft's limit of
// uncommitted bytes, past which requests are answered kBusy.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <caf/actor.hpp>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "actors/loop/pinned.h"
#include "actors/loop/ticker.h"
#include "actors/messages.h"
#include "actors/node_state.h"
#include "actors/store/background.h"
#include "actors/store/log_gate.h"
#include "actors/store/log_writer.h"
#include "actors/store/rebuild.h"
#include "actors/store/store_peers.h"
#include "kv/range/range_copies.h"
#include "kv/range/snapshot_receiver.h"
#include "kv/range/snapshot_sender.h"
#include "kv/range/store_host.h"
#include "kv/route/route_table.h"
#include "kv/store/data_store.h"
#include "mqtt/broker/inbox_peers.h"
#include "mqtt/broker/inbox_replica.h"
#include "mqtt/broker/life_ends.h"
#include "mqtt/broker/node_lives.h"

namespace skald::actors {

class ReplicaActor;

/// The parts of a store, made by the node before the store's thread runs.
struct StoreSetup {
  StoreKind kind = StoreKind::dist;
  std::unique_ptr<store::DataStore> data;
  std::unique_ptr<range::StoreHost> host;
  LogWriter* log = nullptr;          // outlives the actor
  Background* background = nullptr;  // likewise
  caf::actor node;                   // told StoreReady
  bool in_memory = false;            // flushes cost nothing, and keep the log short
};

/// A host over what `log` and `data` hold, or the first ranges of a new store. An Error is for the
/// operator.
Result<std::unique_ptr<range::StoreHost>> make_host(const NodeState& node, StoreKind kind,
                                                    range::HostStart found, store::DataStore& data);

class StoreActor final : public Pinned, private Loop::Client, private broker::InboxPeers::Store {
 public:
  StoreActor(caf::actor_config& config, NodeState& node, std::shared_ptr<StoreSetup> setup);

  const char* name() const override { return store_name(kind_); }
  caf::behavior make_behavior() override;
  void on_exit() override;

  // -- for the replicas of this store -------------------------------------------------------------

  NodeState& node() { return node_; }
  StoreKind kind() const { return kind_; }
  store::DataStore& data() override { return *data_; }
  range::Range* find(RangeId range) { return host_ ? host_->find(range) : nullptr; }
  /// The same, but null while the range has no state machine. A replica that was removed may have
  /// come back, without state, before match_replicas() ends the actor of the old one.
  range::Range* find_machine(RangeId range);
  /// The node's time, for deadlines.
  std::uint64_t wall_ms() const { return wall_ms_; }
  /// A command of the range's own, on no lane. ReplicaActor::proposed() gets the reply.
  void propose(RangeId range, std::string bytes);
  /// Messages to loops, the route keeper and other nodes. They leave at the end of the round.
  broker::InboxReplica::Out& out() { return out_; }
  /// This node's; its number is 0 until the node serves.
  Life life() const override { return {node_.life.node, life_.number}; }

 private:
  /// A question to a range that is not answered yet.
  struct Ask {
    enum class From : std::uint8_t {
      actor,
      peer,
      replica,
      balancer,
      admin,
      begun_life,
      ended_life,
      copy
    };

    From from = From::actor;
    caf::actor who{};      // actor, balancer, admin
    NodeId peer{};         // peer
    std::uint64_t id = 0;  // actor, peer, admin: the asker's own number; copy: of the backup
    RangeId range{};       // replica, balancer, ended_life, copy
    Life life{};           // ended_life
    NodeId at{};           // passed on to this node; 0: asked here
    std::uint64_t since_ms = 0;
    bool is_split = false;  // admin: otherwise the range gets another leader
  };

  void on_round() noexcept override;
  void begin();
  void tick();
  bool may_rest() const;
  void rest(bool resting);
  void tick_ranges();
  void make_up_ticks(std::uint64_t slept_ms);
  bool lease_runs_out() const;
  void tick_when_due();
  void awake();
  void read_clocks();
  void log_read(const LogRead& read);
  void stop();
  StoreReport report(const ReportWanted& wanted);

  // store_admin.cc
  RangesSeen look(LookWanted wanted);
  void carry_out(const OperatorCommand& wanted);
  admin::Part part(const admin::RecoverRange& command, const std::string& resume);
  void split(const admin::SplitRange& command, Ask asked);
  admin::Answer skip(const admin::SkipEntry& command);
  void hand_over();
  void continue_hand_over();

  // store_survey.cc
  PartSeen survey(const PartWanted& wanted);
  const inbox::Session* find_stored(const admin::ClientName& name);
  admin::Part part(const admin::ListClients& question, const std::string& resume);
  admin::Part part(const admin::ShowClient& question, const std::string& resume);
  admin::Part part(const admin::ShowQueue& question, const std::string& resume);
  admin::Part part(const admin::ListWaits& question, const std::string& resume);
  admin::Part part(const admin::ListCopies& question, const std::string& resume);

  // store_backup.cc
  admin::Part part(const admin::CopyRange& question, const std::string& resume);
  void open_copy(const Ask& asked, const range::Reply& reply);

  bool step();
  bool carry_out(range::HostReady ready);
  void post(std::vector<range::Packet>& packets);
  bool apply_some();
  void tell_applied(range::Range& range);
  void learn(const range::Descriptor& range);
  bool rebuild_some();
  void match_replicas();
  void tell_names(range::Range& range);
  void tell_ready();

  // store_asks.cc
  void request(const RangeRequests& requests);
  void ask(wire::Request request, range::StoreId guess, Ask from);
  void ask_here(RangeId range, const range::DataRequest& body);
  void ask_here(RangeId range, const range::ReadRequest& body) { host_->read(range, body); }
  void ask_here(RangeId range, const range::ManageRequest& body) { host_->manage(range, body); }
  NodeId leader_elsewhere(RangeId range, range::StoreId guess);
  void ask(const broker::LifeEnds::Ask& end);
  void answer(const range::RangeReady::Answer& answer);
  /// It was passed on, and whether it was carried out is not known.
  void answer_lost(std::uint64_t id);
  void lose_asks(NodeId at, std::uint64_t before_ms);
  void lose_silent();
  /// Or may do so, as far as this store knows.
  bool leads_any(NodeId node);
  void end_life(const EndLifeEverywhere& end, caf::actor who);
  void drive_ends();
  void life_ended(const Ask& ask, const range::Reply& reply);

  // store_sessions.cc
  range::Range* led_here(std::string_view key) override;
  NodeId leader_elsewhere(std::string_view key) override;
  NodeId leader_elsewhere(RangeId range) override;
  std::uint64_t now_us() const override;
  /// Something for `sessions_`; then what it has ready is carried out.
  template <class Input>
  void with_sessions(Input input) {
    input(sessions_);
    carry_out_sessions();
  }
  void carry_out_sessions();
  void hear(NodeId from, const wire::Other& other);
  void send_parcels();
  void lost_parcels(NodeId node);

  // store_lives.cc: of the dist store
  void hear_of_lives(NodeId from, const wire::Other& other);
  void tick_lives();
  void end_everywhere(Life life);
  void tell_lapsed();
  void take(const lives::RenewalAnswer& answer);

  // store_replication.cc
  void collect();
  void hear(const PeerFrames& frames);
  void hear(NodeId from, const range::Packet& packet);
  void hear(NodeId from, const std::vector<wire::Request>& requests);
  void hear(NodeId from, std::vector<wire::Reply>& replies);
  void peer_changed(const PeerChanged& change);
  void stores_seen(const StoresSeen& seen);
  bool stage_chunk();
  void poll_snapshots();
  void announce();
  range::StoredHalves stored_halves(const range::Range& inbox_range);
  bool may_serve();
  void note_serving(const std::vector<range::HostReady::Serve>& changes);

  // store_upkeep.cc
  std::size_t to_replay() const;
  void logged(const store::WriteSet& set);
  bool quiet() const;
  void maybe_flush();
  void flushed();
  void maybe_trim();
  bool is_worth_compacting();
  void maybe_tidy();
  void tidied(const DataTidied& done);
  bool failed(const Status& status);
  void maybe_recover();

  NodeState& node_;
  const StoreKind kind_;
  std::unique_ptr<store::DataStore> data_;
  std::unique_ptr<range::StoreHost> host_;  // null while the data is being recovered
  LogWriter& log_;
  LogGate log_gate_{*data_, log_};
  Background& background_;
  caf::actor node_actor_;
  const bool in_memory_;
  std::optional<Ticker> ticker_;
  unsigned idle_ticks_ = 0;     // since something was asked, written or heard
  unsigned hurried_ticks_ = 0;  // for so many more, another store waits for answers
  bool resting_ = false;        // it ticks more slowly
  std::uint64_t now_ms_ = 0;    // monotonic, for intervals: the node's time may jump at first
  std::uint64_t wall_ms_ = 0;   // the node's time
  std::map<RangeId, caf::actor> actors_;
  std::map<RangeId, ReplicaActor*> replicas_;
  std::map<RangeId, Rebuild> rebuilds_;  // with host_
  absl::flat_hash_map<std::uint64_t, Ask> asks_;
  std::uint64_t last_ask_;  // not one of an earlier start: replies to that may still come
  std::uint64_t asks_swept_ms_ = 0;
  std::vector<std::pair<caf::actor, RangeReplies>> replies_;
  NodeServes serves_;  // nobody until the node serves
  broker::InboxReplica::Out out_;
  broker::InboxPeers sessions_;
  // Figures that decide about flushes, compactions and reopening: store_upkeep.cc.
  std::size_t unflushed_bytes_ = 0;
  std::size_t freed_bytes_ = 0;  // of the log, since memory was last given back
  std::uint64_t logged_ms_ = 0;  // of the last command
  std::uint64_t erased_ = 0;     // keys, since the last compaction
  // Of log, since the last compaction; an earlier life may have left much to compact.
  std::uint64_t logged_bytes_ = std::uint64_t{1} << 40;
  std::vector<store::Garbage> to_compact_;
  std::uint64_t compact_ms_ = 0;  // spent on it since it began
  std::uint64_t compact_not_before_ms_ = 0;
  std::uint64_t tidied_ms_ = 0;   // when the piece under way began
  std::uint64_t flushed_ms_ = 0;  // or of the last try to reopen
  bool flushing_ = false;         // Background is in the data
  bool tidying_ = false;          // likewise
  bool told_ready_ = false;
  bool recovering_ = false;
  // Lives that end in every range of this kind, and who waits for that.
  broker::LifeEnds ends_;
  std::map<Life, caf::actor> ends_asked_by_;
  Life life_;
  broker::NodeLives lives_;  // of the dist store
  // The cluster.
  StorePeers peers_;
  route::RouteTable known_;  // the ranges of this kind, wherever they are
  std::shared_ptr<const landscape::Landscape> landscape_;  // null at first
  std::unique_ptr<range::SnapshotSenders> snapshots_out_;  // with host_
  std::unique_ptr<range::SnapshotReceivers> snapshots_in_;
  std::deque<std::pair<range::StoreId, range::SnapshotChunk>> chunks_;  // not staged yet
  std::vector<std::pair<range::Epoch, bool>> announced_;                // by range: leads
  std::map<RangeId, std::uint64_t> serve_until_us_;
  std::uint64_t announced_ms_ = 0;
  // Before the node stops: ranges that another store is to lead, and who waits for that.
  std::set<RangeId> to_hand_over_;
  std::uint64_t hand_over_until_ms_ = 0;
  caf::actor hands_over_for_;
  range::RangeCopies copies_{*data_};  // for backups
};

}  // namespace skald::actors
