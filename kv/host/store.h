// One store of a node: its ranges (kv/range/store_host.h), their data, and its communication with
// the stores of other nodes.
//
// A pure core, used from one thread; the store actor and the simulator are its shells. It reads and
// writes the data itself. Everything else goes into the Ready. A shell works in rounds:
//
//   any inputs
//   repeat, while something happens and time is left:
//     take_mail(); the owners of the replicas step them with it
//     gather(); if that was true, carry out the Ready; apply()
//   end_round(); carry out the Ready
//
// This order lets packets and log writes leave before the store spends time on applying.
//
// Some ranges are led on other nodes, or have no replica here. The node still sends all requests to
// this store, which forwards them to the leader and passes the replies back. Under load, the store
// proposes and forwards only once in each commit interval (kv/route/commit_interval.h).
//
// After an error, the data store is unusable until it is reopened. The store then drops its ranges
// and reopens the data store, which reverts to its last flush. Replaying the log restores the rest.
// The store retries this every timing::kReopenAfterMs until the disk works. Command channels resend
// the commands that were in flight.
//
// If the error is damage, a store of a cluster reopens only its log. Its replicas then vote and ack
// until the node is rebuilt, but apply nothing (docs/internals/damage.md).
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "config/base/random.h"
#include "kv/host/application.h"
#include "kv/host/catch_up.h"
#include "kv/host/environment.h"
#include "kv/host/hand_over.h"
#include "kv/host/idle_mode.h"
#include "kv/host/lazy_writes.h"
#include "kv/host/maintenance.h"
#include "kv/host/placement.h"
#include "kv/host/ready.h"
#include "kv/host/replicas.h"
#include "kv/host/requests.h"
#include "kv/host/rewrite.h"
#include "kv/host/snapshots.h"
#include "kv/route/router.h"

namespace skald::host {

class Store {
 public:
  /// The referenced objects must outlive the store.
  Store(Options options, store::DataStore& data, Environment& environment, Application& application,
        Ready& ready);

  /// Call this first, with the result of range::read_log(). Errors are worded for the operator.
  Status open(range::HostStart found);
  /// Call this after open(), on the store's thread.
  void start();
  /// Makes the store set Ready::started again once clients can be served.
  void start_again() { has_started_ = false; }
  /// A tick consists of these two calls. Between them, the caller delivers the frames that were
  /// held back for the tick (Frame::Channel::lazy).
  void begin_tick();
  void tick();
  void hand_over();
  /// See range::StoreHost::recover(). Requires: host().
  Status recover(RangeId range);
  /// Works on an order of rewrite.h. Returns the newest one that it has carried out.
  std::uint64_t rewrite(std::uint64_t number) {
    if (options_.in_memory) return number;
    if (host_ && !is_log_only()) rewrite_.order(number);
    return rewrite_.done();
  }
  /// Call it before the process ends, then run one more round. That round truncates the log, so the
  /// next start replays nothing. It also tells the leaders that this store gives up its serve
  /// leases.
  void stop();

  // -- requests

  /// If the store is in idle mode, ends it and updates the ranges' clocks. Call it before changing
  /// ranges through host(). A range knows only the time of its last tick, and in idle mode that
  /// time is stale.
  void wake();
  /// Takes the requests of a command channel. They are dropped while the store has failed.
  void request(Requester requester, std::vector<route::Router::Request> requests);
  /// Sends a request to the range's leader, wherever it is. Requires: host().
  void request(wire::Request request, Done done);
  /// Sends a request to the local replica, whether it leads or not. Requires: host().
  void request_here(wire::Request request, Done done);
  /// Proposes an internal command of the range, outside any channel. Replica::proposed() gets the
  /// reply.
  void propose(RangeId range, std::string bytes);
  /// Proposes an empty command if this store leads `range`, and its newest stamp is older than
  /// timing::kIdleStampMs. Call it in each tick.
  void stamp_if_idle(const range::Range& range);

  // -- other nodes

  void hear(NodeId from, wire::StoreFrame frame);
  /// Sends bytes to the application of another node.
  void tell(NodeId to, Frame::Channel channel, std::string bytes, std::uint8_t tag = 0);
  void not_sent(const Frame& frame);
  void on_peer(NodeId node, bool connected);
  /// Sets the merged announcements of all stores of this kind, including this store.
  void see(std::shared_ptr<const landscape::Landscape> others) {
    placement_.see(std::move(others));
  }

  // -- results of the disk work that the Ready requested

  void logged(std::uint64_t commit);
  void fetched(const store::ReplicaKey& key, Result<std::vector<raft::Entry>> entries);
  void flushed(const Status& status);
  void log_rewritten(bool is_complete) { rewrite_.log_rewritten(is_complete); }
  void tidied(const Status& status, std::optional<store::Garbage> worth);
  /// If `status` is an error, puts the store into the failed state and returns true. The data is
  /// then unusable until it is reopened.
  bool fail(const Status& status);
  /// Returns true if a read has succeeded. Otherwise tells operators; the caller may try again
  /// later.
  bool has_read(const Status& status);
  /// The record of a range; nullopt if it is missing, or unless has_read().
  std::optional<std::string> get(const range::Range& range, std::string_view key);
  /// Reopens the data after a failure. If this returns true, the caller must let its pending log
  /// writes finish, read the log, and pass the result to reopened().
  bool reopen();
  void reopened(Result<range::HostStart> found);

  // -- a round. A result of true means that work was done and more may follow.

  Mail& take_mail() {
    pass_requests();
    return replicas_.take_mail(wall_ms_);
  }
  bool gather();
  bool apply();
  void end_round();

  // -- state

  const Options& options() const { return options_; }
  NodeId node() const { return NodeId{options_.host.range.store.value}; }
  store::DataStore& data() { return data_; }
  /// Null while the store has failed.
  range::StoreHost* host() { return host_.get(); }
  bool is_reopening() const { return is_reopening_; }
  /// Null if the range is not here.
  range::Range* find(RangeId range) { return host_ ? host_->find(range) : nullptr; }
  Replica* replica(RangeId range) const { return replicas_.find(range); }
  const std::map<RangeId, std::shared_ptr<Replica>>& replicas() const { return replicas_.all(); }
  landscape::Condition condition() const { return condition_; }
  const Placement& placement() const { return placement_; }
  /// True while the end of the sync that is under way would change nothing: it covers only entries
  /// that this store has proposed as a leader, and no follower has answered since (Raft 10.2.1). A
  /// shell need not wake the store for logged() then. The next tick ends it.
  bool awaits_follower_first() const { return unsynced_commit_ != 0 && awaits_follower_first_; }
  const Requests& requests() const { return requests_; }
  const Maintenance& maintenance() const { return maintenance_; }
  /// The elections that its replicas have won after a leader was lost. Transfers do not count.
  std::uint64_t elections() const { return elections_; }
  /// See Maintenance::expired().
  void expired(std::uint64_t bytes) { maintenance_.expired(bytes); }
  /// Environment::now_us() and wall_us() in milliseconds, as read at the last tick or when wake()
  /// last ended idle mode. wall_ms() is 0 while the node has no time, so that nothing is due.
  std::uint64_t now_ms() const { return now_ms_; }
  std::uint64_t wall_ms() const { return wall_ms_; }
  /// Logs a message for operators, prefixed with the store's name.
  void notice(Notice::Level level, const std::string& text) {
    ready_.notice(level, options_.name, text);
  }

 private:
  void read_clocks();
  bool has_time();
  void tick_ranges();
  void finish_tick();
  void watch_health();
  void scrub();
  bool gives_up_data(const Error& error);
  bool is_log_only() const { return condition_ == landscape::Condition::log_only; }
  void continue_hand_over();
  void cut_logs(const Status& flush);
  bool can_catch_up(std::size_t bytes, std::uint64_t room);
  bool takes(const range::Body& body);
  Status write_chunk();
  void ask(wire::Request request, Requests::Origin origin, NodeId at);
  std::uint64_t longest_delay_us() const;
  void pass_requests();
  void answer(std::uint64_t id, NodeId from, range::Reply reply);
  void give_up(NodeId node, std::uint64_t age_ms);
  void give_up_silent();
  void take(range::HostReady& from);
  bool may_be_lost(const range::HostReady& from) const;
  bool only_proposes(const range::HostReady& from);
  Status write(const range::HostReady& from);
  void note_leases(const std::vector<range::HostReady::Serve>& changes);
  void note_election(RangeId id, raft::Term term);
  void note_event(const range::HostReady::Event& event);

  const Options options_;
  store::DataStore& data_;
  Environment& environment_;
  Application& application_;
  Ready& ready_;
  Random random_;
  std::uint64_t now_ms_ = 0;
  std::uint64_t wall_ms_ = 0;
  std::unique_ptr<range::StoreHost> host_;
  Placement placement_{options_, host_, application_};
  Requests requests_{environment_.wall_us() << 8, options_.commit_interval_us};
  std::vector<wire::Request> passing_;  // during pass_requests()
  range::HostReady taken_;              // during gather()
  LazyWrites lazy_;
  IdleMode idle_{options_.alone, environment_, ready_};
  Maintenance maintenance_{data_, ready_, options_.flush_bytes};
  Replicas replicas_{options_, host_, application_, placement_, maintenance_, ready_};
  CatchUp catch_up_;
  Rewrite rewrite_{data_, maintenance_, ready_};
  landscape::Condition condition_ = landscape::Condition::sound;
  Digests digests_;
  ScrubOrder order_;
  std::uint64_t digest_us_ = 0;  // time of the next slice of a digest
  std::uint64_t warn_of_read_ms_ = 0;
  std::optional<Snapshots> snapshots_;  // exists while the host does
  std::optional<HandOver> hand_over_;
  std::map<RangeId, std::uint64_t> leases_us_;
  std::uint64_t serve_until_us_ = 0;  // the minimum of leases_us_
  std::uint64_t reopen_ms_ = 0;       // time of the next attempt to reopen the data
  std::uint64_t cut_ms_ = 0;          // time of the last cut_logs()
  std::uint64_t warn_ms_ = 0;         // no warning about room to catch up before this time
  std::size_t old_log_bytes_ = 0;  // accepted by takes() in this round, and perhaps not logged yet
  std::set<RangeId> campaigning_;  // since a pre-vote, which a transfer does not need
  std::uint64_t unsynced_commit_ = 0;  // the newest write of the log, until it is synced
  bool awaits_follower_first_ = false;
  std::uint64_t elections_ = 0;
  Untimed untimed_;  // as last reported
  bool has_time_ = false;
  bool is_reopening_ = false;
  bool is_ticking_ = false;  // between tick() and finish_tick()
  bool is_apart_ = false;    // see Standing
  bool has_started_ = false;
  bool founds_ = false;  // open() has created the first ranges, and they have not started yet
};

}  // namespace skald::host
