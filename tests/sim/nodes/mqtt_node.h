// A simulated MQTT node: real loop brokers, the route keeper and the three stores, connected by
// FIFO queues with random delays.
//
// It plays the role of actors/. Each actor handles the messages of its mailbox in order, and a loop
// ends its round some time after its inputs. A crash loses everything that is not on disk, and
// breaks the clients' connections.
//
// Several nodes form an MqttCluster. A node's identity belongs to its data directory, so a machine
// with an empty disk is a new node. node_control.h runs the node's lifecycle.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "config/base/cluster_id.h"
#include "config/base/random.h"
#include "config/base/release.h"
#include "config/base/store_kind.h"
#include "config/options.h"
#include "gossip/counters.h"
#include "gossip/node_time.h"
#include "kv/host/disk_health.h"
#include "kv/host/disk_room.h"
#include "kv/landscape/known_node.h"
#include "kv/raft/options.h"
#include "mqtt/access/records/command.h"
#include "mqtt/access/tenant/changes.h"
#include "mqtt/access/tenant/usage.h"
#include "mqtt/broker/broker.h"
#include "mqtt/broker/connections/connection.h"
#include "mqtt/broker/subscriptions/route_keeper.h"
#include "mqtt/node/start_clock.h"
#include "mqtt/node/state.h"
#include "mqtt/operations/admin/ready.h"
#include "mqtt/operations/admin/reload_outcome.h"
#include "mqtt/setup/file.h"
#include "mqtt/setup/rules_in_force.h"
#include "tests/sim/engine/disk.h"
#include "tests/sim/engine/machine_clock.h"
#include "tests/sim/engine/scheduler.h"
#include "tests/sim/engine/trace.h"
#include "tests/sim/nodes/mqtt_links.h"
#include "tests/sim/nodes/rot.h"

namespace skald::admin {
class Node;
class Statistics;
}  // namespace skald::admin
namespace skald::auth {
class LoginScheduler;
}
namespace skald::cluster {
class Cluster;
}
namespace skald::problem {
struct Problem;
}
namespace skald::range {
class Range;
}
namespace skald::stores {
struct Ready;
class Service;
}  // namespace skald::stores

namespace skald::sim {

struct MqttNodeOptions {
  std::uint16_t loops = 2;
  std::uint32_t nodes = 1;
  /// The number of voters per range in the initial cluster. With 0, the nodes start with empty
  /// disks and form the cluster themselves.
  std::uint32_t voters = 1;
  bool balances =
      false;  ///< false: all balancers are off, so ranges stay where a script expects them
  /// If set, a single node behaves as if its configuration had no `[cluster]` section (see
  /// broker::Node::in_memory_sessions). Ignored if there are several nodes.
  bool has_in_memory_sessions = true;
  config::Options config{};
  DiskOptions disk{};
  Micros message_delay = 200;       // maximum delay of a message between two actors
  Micros work_time = 0;             // time that an actor spends on each message
  Micros network_delay = 2000;      // maximum delay between a client and the broker
  std::size_t socket_bytes = 8192;  // maximum bytes buffered for a client that does not read
  std::size_t flush_bytes = 4000;   // log size at which a store flushes
  std::size_t raft_inflight_bytes = raft::Options{}.inflight_bytes_max;
  Micros clock_skew = 0;  // maximum difference between two nodes' wall clocks
  /// The topic filter to trace. Matching topics must end in the message's number, so that
  /// MqttNode::on_drop can say which message was dropped.
  std::string traced{};
  std::uint32_t zones = 0;   ///< number of zones that nodes are assigned to in turn; 0: none
  bool has_tenants = false;  ///< clients may name their tenants by certificate
  std::uint64_t delivery_bytes = UINT64_MAX;  ///< broker::Node::queue_memory_bytes
  std::uint64_t connections_max = UINT64_MAX;
  /// Nodes answer operators, obey their records, list problems and write the journal.
  bool has_admin = false;
  /// Half of the nodes serve even a few persistent subscribers in slices (dispatch::FleetOptions).
  bool has_small_slices = true;

  void set_voter_count(std::uint32_t count) {
    for (auto* store : {&config.dist_store, &config.inbox_store, &config.retain_store}) {
      store->voter_count = count;
    }
  }
};

/// The client's end of a connection.
class MqttClientEnd {
 public:
  virtual ~MqttClientEnd() = default;
  virtual void on_bytes(std::string_view bytes) = 0;
  /// Called when the broker has closed the connection, or has died. No more bytes follow.
  virtual void on_closed() = 0;
  /// The rule of the client's listener, which decides the user that it is.
  virtual config::Anonymous listener() const { return config::Anonymous::standard; }
  /// The name in the client's certificate, as "tenant/user".
  virtual std::optional<std::string> certified_user() const { return std::nullopt; }
  virtual std::optional<broker::ClientCertificate> certificate() const { return std::nullopt; }
  /// See broker::Peer::own.
  virtual auth::IdentityRef own_identity() const { return nullptr; }
  virtual broker::Peer peer() const {
    return {"127.0.0.1", 1, 1883, true, listener(), {}, {}, own_identity()};
  }
};

inline constexpr tenant::Amount kBoundless{tenant::StorageBudgets::kUnlimited,
                                           tenant::StorageBudgets::kUnlimited};

class MqttNode;
class MqttSocket;

/// The simulated nodes and the network between them.
struct MqttCluster {
  MqttCluster(const MqttNodeOptions& options, const NetworkOptions& network, Scheduler& scheduler,
              Trace& trace, Random random);

  MqttNode& node(NodeId id) { return *nodes[id.value - 1]; }

  /// Adds a node with an empty disk and a new address, not yet started. `edit` changes its file.
  MqttNode& add(const std::function<void(config::Options&)>& edit = nullptr);
  /// Another cluster with the same ids, empty disks, and its own network.
  std::unique_ptr<MqttCluster> blank_twin();
  /// The nodes that are not retired.
  std::vector<MqttNode*> in_use() const;
  std::uint32_t voter_count() const { return options_.config.inbox_store.voter_count; }

  /// Runs the simulation until `is_done`, and returns false if that takes longer than `most`.
  bool run_until(const std::function<bool()>& is_done, Micros most);

  MqttLinks links;
  std::vector<std::unique_ptr<MqttNode>> nodes;  // node n is at index n - 1
  std::vector<std::string> seeds;   // seed addresses, which are the same for every node
  std::uint64_t first_process = 0;  // tells the processes of twin clusters apart

 private:
  const MqttNodeOptions options_;
  Scheduler& scheduler_;
  Trace& trace_;
  Random random_;
};

/// The contents of a data directory's metadata files (kv/store/data_directory.h).
struct Directory {
  ClusterId cluster;
  bool is_founding = false;
  bool in_use = false;
  std::vector<landscape::KnownNode> members;
  std::vector<landscape::KnownNode> removed;
  gossip::Counters counters{0, 1, {}};
  store::StoredClock clock{};
  std::uint64_t rebuilt_ms = 0;
  bool is_rotten = false;  ///< the truth, which the node may not know yet
  bool lacks_log = false;
  /// The size of the data that a rebuild has set aside. The retired node has that data.
  std::optional<std::uint64_t> set_aside_bytes{};

  bool is_outdated() const { return counters.standing == Standing::outdated; }
  bool is_ahead() const { return counters.standing == Standing::ahead; }
};

class MqttNode final : private broker::Shared {
 public:
  using Command = std::function<Result<std::string>(cluster::Cluster&)>;

  MqttNode(NodeId id, const MqttNodeOptions& options, MqttCluster& cluster, Scheduler& scheduler,
           Trace& trace, Random random);
  ~MqttNode();

  NodeId id() const { return id_; }
  /// Starts the node's process. It begins to serve clients some time later.
  void start();
  void crash();
  /// Sets the machine's clock forwards or backwards. Node time follows only at a start.
  void step_clock(std::int64_t by_ms);
  /// Sets it to `us` since 1970.
  void set_clock(Micros us);
  MachineClock& machine_clock() { return machine_clock_; }
  std::uint64_t node_us() const { return wall_us(); }
  /// See Clock::time_of_day_ms().
  std::uint64_t time_of_day_ms() const {
    return time_.time_of_day() ? wall_time().of(wall_us() / 1000) : machine_ms();
  }
  /// Freezes the process for `duration`.
  void pause(Micros duration);
  /// Stops the node as SIGTERM does. Requires: state().has_loops().
  void stop();
  /// Submits changes to the operators' records, and runs the simulation until the answer arrives or
  /// the process dies. Requires: the node serves.
  Status change_records(records::Changes changes);
  const records::Table& records() const { return *records_; }
  /// Runs an operator's command, which may call change_records(). Requires: the node is up, and in
  /// a cluster.
  Result<std::string> command(const Command& command);
  /// Raises the format level like `skald ctl level`, and runs the simulation until the answer
  /// arrives. Requires: the node serves.
  Status raise_level(std::uint32_t level);
  /// Copies the disk, and returns a function that restores the copy, here or `onto` another node,
  /// which must be down then. The copy of a running node has what a power cut would leave. With
  /// `only_stores`, the copy is without the Directory.
  std::function<void()> copy_disk(bool only_stores = false, MqttNode* onto = nullptr);
  /// Damages the disk for good. The node may be up or down.
  void rot(Rot how, StoreKind kind = StoreKind::inbox);
  /// Like `skald ctl scrub --no-wait`.
  void scrub() { health_.ask_now(wall_us() / 1000); }
  /// The operator deletes the file COUNTERS or REBUILT. Requires: the node is down.
  void delete_counters() { directory_.counters = Directory{}.counters; }
  void forget_rebuild() { directory_.rebuilt_ms = 0; }
  /// The operator deletes the data that a rebuild has set aside.
  void delete_set_aside() { directory_.set_aside_bytes = health_.set_aside_bytes = std::nullopt; }
  const host::DiskHealth& disk_health() const { return health_; }
  /// The ranges of which the disk has a log.
  std::set<RangeId> logged_ranges() const;
  /// Makes the store's next data write fail. Reopening the data then fails for `duration`.
  void break_data(StoreKind kind, Micros duration);
  /// Disconnects all clients of this node by calling Broker::send_away() on each loop.
  void send_clients_away();
  /// Requests a split of an inbox range, using the highest byte of `hint` as the split key. Returns
  /// false if this node is not running, or does not lead the range that holds that key.
  bool split_inbox(std::uint64_t hint, RangeId child);
  std::size_t inbox_splits() const;
  /// The node that leads the range of this client's session, as far as the local node knows.
  NodeId leader_of(const std::string& client) const;
  NodeId leader_of_dist() const { return leader_at(StoreKind::dist, ""); }
  NodeId leader_of_retain() const { return leader_at(StoreKind::retain, ""); }
  /// The number of sessions with a record in one of this node's replicas.
  std::size_t sessions() const;
  /// True if the node has its leases, and is not frozen.
  bool may_act() const { return up_ && paused_until_ == 0 && leases().may_act(); }
  bool serves() const { return serves_; }
  bool is_up() const { return up_; }
  /// True if a real node in this state would report ready at /readyz.
  bool is_ready() const { return serves_ && node::why_not_ready(state()).empty(); }
  node::State state() const;
  const Directory& directory() const { return directory_; }
  /// The descriptors of this node's initialised replicas.
  std::vector<std::pair<StoreKind, range::Descriptor>> replicas() const;
  std::vector<range::Range*> ranges(StoreKind kind) const;
  /// Returns the keys of all records in `range`, which must come from ranges().
  std::vector<std::string> keys(StoreKind kind, const range::Range& range) const;
  /// Runs `what` in the first loop, like an operator's request. Requires: the node serves.
  void call_broker(std::function<void(broker::Broker&)> what) { tell(0, std::move(what)); }
  void call_queues(std::function<void(broker::QueueCalls&)> what);
  /// Runs `what` in a store. Requires: the node is up.
  void call_store(StoreKind kind, std::function<void(stores::Service&)> what);
  /// Like a change of its files, and a reload.
  void set_users(const auth::DirectoryRef& users);
  /// The same for its definitions. The node may be down. Until the first call it records none.
  void set_file(const config::Options& options);
  std::shared_ptr<const setup::FileOutcome> file_outcome;  ///< of the present process
  /// Changes the totals of the default tenant, until the node restarts. Requires: it is up.
  void set_totals(const config::TenantSettings& settings);
  /// Describes work that is still pending in the brokers or stores; empty if they are idle.
  std::string unrest();
  /// Updates `newest` with the latest liveness epoch of each node that the local replicas know to
  /// have ended.
  void gather_ended(std::map<NodeId, EpochNumber>& newest) const;
  /// Checks that every local replica has applied the end of these liveness epochs, and has removed
  /// their routes. Returns the problem, or an empty string. Call it only when no work is pending.
  std::string left_of(const std::map<NodeId, EpochNumber>& ended) const;

  // -- for operators. These require MqttNodeOptions::has_admin, and a node that is up.

  /// `reply` is not called if the process or its liveness epoch ends first.
  void ask(admin::Question question, const admin::Origin& origin, admin::Reply reply);
  /// Runs the simulation until the answer arrives. The node may be down.
  Result<admin::Answer> ask(const admin::Question& question, const admin::Origin& origin);
  const admin::Node& view() const;
  const admin::Statistics& statistics() const;
  const std::vector<problem::Problem>& problems() const;
  struct Files {
    config::Options options;
    auth::DirectoryRef users;
  };
  /// If set, each start and each reload calls it. It must not fail for a start.
  std::function<Result<Files>()> read_files;
  /// Must be set if the files name a database.
  std::function<auth::LookupResult(const auth::Lookup&)> ask_database;

  // -- for clients. `socket` identifies a connection, even one of an earlier process.

  /// Connects a client to the given loop. Returns the new socket's id, or 0 if the node is not
  /// serving.
  std::uint64_t connect(std::uint16_t loop, MqttClientEnd& client);
  void write(std::uint64_t socket, std::string bytes);
  /// The client closes its connection. With `abort`, its last bytes may be lost.
  void close(std::uint64_t socket, bool abort);
  /// Makes the client stop or resume reading from its socket.
  void set_reading(std::uint64_t socket, bool reading);

  broker::Broker& broker_of(std::uint16_t loop);
  Disk& disk() { return disk_; }
  /// The bytes in the tables and logs of all stores.
  std::uint64_t used_disk() const;
  /// What the node's budgets have charged to each tenant. Requires: the node is up.
  std::map<std::string, tenant::Amount, std::less<>> charges() const;
  /// The sizes of the disk without its reserve, and of the memory for stored state. They may change
  /// at any time. Writes beyond them succeed, so compare them with used_disk().
  tenant::Amount capacity = kBoundless;
  /// Called when the broker reports a dropped message. `client` is the id of a client or of a
  /// queue.
  std::function<void(std::string_view tenant, const std::string& client, std::string_view payload,
                     mqtt::Drop why)>
      on_drop;
  /// Called when other nodes end this node's liveness epoch, even if this node is unaware of it.
  std::function<void()> on_epoch_over;
  /// Called when the node stops accepting clients.
  std::function<void()> on_stopping;
  /// Called when the loops have ended, before a new liveness epoch begins. If this callback is
  /// unset, the node stays in the old epoch, as if its main thread were stuck.
  std::function<void()> on_begin_anew;
  /// Called when the node is to empty its directory, and to go on as the blank `successor`.
  std::function<void(MqttNode& successor)> on_rebuild;
  std::shared_ptr<const tenant::ExpiryLimits> expiry_limits;  ///< see stores::Node
  Micros scrub_time = 300 * kMillisecond;                     ///< for one pass over the files
  Micros cleanup_delay = 0;  ///< delay of each step of a bulk deletion that may end sessions
  Micros chunk_delay = 0;    ///< delay of each inbox snapshot chunk sent to this node
  host::DiskRoom disk_room;  ///< as the stores see it
  const std::string& zone() const { return options_.config.node.zone; }
  bool is_edge() const { return options_.config.node.role == config::NodeRole::edge; }
  std::string address;      ///< the node's network address; a change takes effect at the next start
  bool is_retired = false;  ///< if set, clients and the operator no longer treat it as a member
  /// The highest format level that the node's release supports. Change it only while the node is
  /// down.
  std::uint32_t supported_level = kLevelNow;
  /// The error if the last process exited because its release is too old, or it is a clone.
  std::string refusal;
  bool trusts_clock = false;  ///< `--trust-clock`, for the next start only

 private:
  struct Loop;
  class Admin;
  class Control;
  class Monitor;
  class StoreShell;
  class View;
  using Socket = MqttSocket;
  using Letter = std::function<void()>;

  // broker::Shared
  std::string_view intern(std::string_view tenant) override;
  std::shared_ptr<const retain::RetainSnapshot> newer_retained(std::uint64_t& version) override;
  std::uint16_t add_loops_past_wills(std::uint16_t more) override {
    return loops_past_wills_ = static_cast<std::uint16_t>(loops_past_wills_ + more);
  }
  void set_retained_writes(std::uint16_t loop, broker::RetainedWrites writes) override {
    retained_writes_[loop] = writes;
  }
  broker::RetainedWrites retained_writes(std::uint16_t loop) const override {
    return retained_writes_.at(loop);
  }
  records::TableRef newer_records(std::uint64_t& version) override {
    return std::exchange(version, records_version_) == records_version_ ? nullptr : records_;
  }
  session::Stuck stuck_of(const inbox::Name& name, inbox::Incarnation birth) override {
    return stuck_.of(name, birth);
  }
  void ended_behind(const inbox::Name& name, inbox::Incarnation birth, inbox::Seq seq) override {
    stuck_.ended(name, birth, seq);
  }
  std::shared_ptr<const setup::File> file() const override { return file_; }
  bool has_file_outcome() const override { return file_outcome != nullptr; }
  std::set<NodeId> members() const override;
  std::uint32_t level() const override { return level_; }
  std::uint32_t nodes() const override {
    return static_cast<std::uint32_t>(cluster_.in_use().size());
  }
  std::uint32_t rank() const override {
    const auto is_lower = [this](const MqttNode* one) { return one->id_ < id_; };
    return static_cast<std::uint32_t>(std::ranges::count_if(cluster_.in_use(), is_lower));
  }
  std::uint64_t advance_time(std::size_t index, NextTime next) override {
    return last_times_[index] = next(last_times_[index]);
  }
  std::uint64_t delay_us(NodeId node) const override {
    return cluster_.links.link(machine(), static_cast<Machine>(node.value)).delay_us;
  }
  std::uint64_t silent_us(NodeId node) const override;
  EpochNumber ended(NodeId node) const override;
  broker::Leases leases() const override;

  /// Identifies an actor. Loops count from 0; the other actors use the constants below.
  using Actor = std::uint32_t;
  static constexpr Actor kKeeper = 100;
  static constexpr Actor kMain = 101;
  static constexpr Actor kControl = 102;
  // Stores address their replies by the requester's id. Each new liveness epoch shifts these ids by
  // this amount, so that no id is reused across epochs.
  static constexpr Actor kRequestersOfEpoch = 1000;
  static constexpr Actor kStores = 200;  // a store's actor id is kStores plus its StoreKind
  StoreShell& store(StoreKind kind) const { return *stores_[static_cast<std::size_t>(kind) - 1]; }

  /// Adds `letter` to the actor's mailbox. Letters are handled in order, after a random delay.
  void post(Actor to, Letter letter);
  void work(Actor actor);
  /// Runs `letter` after `delay`, unless the process has died by then.
  void after(Micros delay, Letter letter);
  /// Runs `letter` now, or when the frozen process resumes.
  void awake(Letter letter);
  Micros monotonic_us() const { return machine_clock_.boot_us(); }
  std::uint64_t wall_us() const { return time_.read(monotonic_us()); }
  std::uint64_t machine_ms() const { return machine_clock_.wall_us() / 1000; }
  WallTime wall_time() const override { return time_.time_of_day().value_or(clock_.wall_time()); }
  unsigned first_inbox_ranges() const { return alone() ? 4 : 2; }
  bool alone() const { return options_.nodes == 1 && options_.voters != 0; }
  Machine machine() const { return static_cast<Machine>(id_.value); }
  NodeId leader_at(StoreKind kind, const std::string& key) const;
  void end_as_too_old(std::string why);
  void beat(std::uint64_t beat_ms);
  void measure_room();
  void verify_files();
  void rebuild(NodeId successor, ClusterId cluster);
  void on_peer(NodeId node, bool connected);
  void epoch_is_silent(LivenessEpoch epoch);
  LivenessEpoch epoch_before() const { return {id_, EpochNumber{epoch_.number.value - 1}}; }
  void begin_epoch(EpochNumber number);
  void create_loops();
  void start_loops();
  void end_loops();
  void tell_keeper(std::function<void(broker::RouteKeeper&)> what);
  void request(StoreKind of, Actor requester, broker::Requests requests);
  void carry_out(StoreKind kind, stores::Ready& ready);
  void tell_loops(stores::Ready& ready);
  void send_replies(StoreKind of, Actor requester, broker::Replies replies);

  Result<admin::Answer> await_answer(const std::function<void(const admin::Reply&)>& begin);

  // node_rules.cc
  setup::Author author() const;
  void begin_rules();
  void take_files(Files files);
  void follow_records();
  void tell_rules();
  void look_at_files(bool is_dry_run, const admin::Reply& reply);
  void reload(const admin::Reply& reply);
  void await_edits(Micros until, const admin::Reply& reply);
  void verify(broker::Ready& ready);

  // mqtt_loops.cc
  void tick_loops();
  void stop_loops();
  bool are_loops_idle() const;
  void read_trace(Loop& loop);
  /// Updates the broker's clock and node state, runs `what` on it, and schedules the end of the
  /// loop's round.
  void input(Loop& loop, const std::function<void(broker::Broker&)>& what);
  void tell(std::uint16_t loop, std::function<void(broker::Broker&)> what);
  void tell_loop_of(std::uint64_t session, std::function<void(broker::Broker&)> what);
  void end_round(Loop& loop);
  void carry_out(Loop& loop);
  void send_to_nodes(broker::Ready& ready);
  void answer_for_earlier_epoch(const wire::DeliveryBatch& batch);
  void ask_inboxes(Actor requester, broker::InboxRequest ask);

  const NodeId id_;
  MqttNodeOptions options_;
  MqttCluster& cluster_;
  Scheduler& scheduler_;
  Trace& trace_;
  Random random_;
  Disk disk_;
  Directory directory_;
  MachineClock machine_clock_{scheduler_};
  mutable gossip::NodeTime time_;
  node::StartClock clock_;
  std::vector<std::unique_ptr<StoreShell>> stores_;  // dist, inbox, retain
  std::uint64_t process_ = 0;
  bool up_ = false;
  bool serves_ = false;
  LivenessEpoch epoch_;
  // The liveness epochs in which this node has served, including those before a restart.
  std::vector<EpochNumber> served_;
  const std::unique_ptr<View> view_;

  // State of the current process:
  std::unique_ptr<Control> control_;
  std::unique_ptr<Monitor> monitor_;
  std::unique_ptr<Admin> admin_;
  setup::RulesInForce rules_;
  admin::ReloadOutcome reload_;
  std::unique_ptr<auth::LoginScheduler> logins_;
  std::uint64_t failed_logins_ = 0;
  std::string waits_for_;  // why it does not serve yet
  Micros paused_until_ = 0;
  std::deque<Letter> deferred_;  // actions that wait while the process is frozen
  std::map<Actor, std::deque<Letter>> mailboxes_;
  class Totals;
  std::unique_ptr<Totals> totals_;  // outlives the reservations of the loops
  std::unique_ptr<broker::RouteKeeper> keeper_;
  std::vector<std::unique_ptr<Loop>> loops_;
  // Loops that have ended. They are kept alive because scheduled actions still refer to them.
  std::vector<std::unique_ptr<Loop>> ended_loops_;
  Actor epochs_ = 0;  // number of liveness epochs that have ended since the process started
  std::map<std::uint64_t, std::unique_ptr<Socket>> sockets_;
  std::uint64_t last_socket_ = 0;
  std::map<std::string, std::unique_ptr<std::string>, std::less<>> names_;
  std::unique_ptr<dispatch::NodeReceivers> receivers_;
  std::unique_ptr<inbox::InMemorySessions> in_memory_sessions_;
  session::StuckMessages stuck_;
  std::map<std::size_t, std::uint64_t> last_times_;
  std::uint64_t hash_seed_ = 0;
  std::map<NodeId, EpochNumber> ended_;
  auth::DirectoryRef users_;
  std::shared_ptr<const setup::File> file_;
  records::TableRef records_;
  std::uint64_t records_version_ = 0;
  std::uint32_t level_ = kOldestLevel;
  std::map<StoreKind, std::uint64_t> rewritten_;
  Micros epoch_until_ = 0;
  host::DiskHealth health_;
  bool is_verifying_ = false;
  bool is_disk_low_ = false;  // it had reached its reserve at the last measurement
  std::shared_ptr<const retain::Messages> retained_;
  std::uint64_t retained_version_ = 0;
  std::map<std::uint16_t, broker::RetainedWrites> retained_writes_;    // by loop
  std::map<std::uint16_t, std::shared_ptr<broker::Stories>> stories_;  // likewise
  std::uint16_t loops_past_wills_ = 0;
  class ClientLog;
  std::unique_ptr<tenant::StorageBudgets> budgets_;
};

}  // namespace skald::sim
