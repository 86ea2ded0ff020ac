// Data that the actors of one node share: addresses, published snapshots, configuration.
//
// Created and owned by the node (node.h). Members that are neither atomic nor locked are set by the
// main thread before the actors that read them run. Some, such as `epoch` and the addresses, are
// set again for each new liveness epoch.
#pragma once

#include <absl/container/node_hash_set.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <caf/actor.hpp>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <numeric>
#include <string>
#include <vector>

#include "actors/net/admin_socket.h"
#include "actors/net/expiries.h"
#include "actors/net/listeners.h"
#include "actors/process/clock.h"
#include "actors/process/descriptors.h"
#include "actors/process/published.h"
#include "actors/process/shared_counters.h"
#include "actors/state/auth_counters.h"
#include "actors/state/balancer_status.h"
#include "actors/state/bridge_status.h"
#include "actors/state/log_stats.h"
#include "actors/state/network.h"
#include "actors/state/reload_status.h"
#include "actors/state/shared_budgets.h"
#include "actors/state/shared_disk_health.h"
#include "actors/state/shared_drops.h"
#include "actors/state/shared_in_memory_sessions.h"
#include "actors/state/shared_receivers.h"
#include "actors/state/shared_retained.h"
#include "actors/state/sink_status.h"
#include "actors/state/tenant_readings.h"
#include "actors/state/tenant_usage.h"
#include "balancers/cluster/ready.h"
#include "config/base/ids.h"
#include "config/base/release.h"
#include "config/options.h"
#include "kv/host/disk_room.h"
#include "kv/range/descriptor.h"
#include "mqtt/access/auth/directory.h"
#include "mqtt/access/tenant/changes.h"
#include "mqtt/access/tenant/outlook.h"
#include "mqtt/broker/session/stuck_messages.h"
#include "mqtt/node/state.h"
#include "mqtt/operations/admin/operations/backups.h"
#include "mqtt/operations/admin/operations/overview.h"
#include "mqtt/setup/rules_in_force.h"
#include "mqtt/state/queue/envelope.h"
#include "mqtt/state/retain/state_machine.h"

namespace skald::broker {
class Stories;
}
namespace skald::journal {
class Buffer;
}
namespace skald::problem {
class Watch;
}

namespace skald::actors {

/// Keeps names permanently, so that a string_view of a name stays valid everywhere.
class InternedNames {
 public:
  std::string_view intern(const std::string& name) {
    const std::lock_guard lock(mutex_);
    return *names_.insert(name).first;
  }

 private:
  std::mutex mutex_;
  absl::node_hash_set<std::string> names_;
};

/// Tracks messages that make a client disconnect each time they are delivered. All loops share this
/// table, because the client may reconnect to another loop.
class StuckTable {
 public:
  void ended(const inbox::Name& name, inbox::Incarnation birth, inbox::Seq seq) {
    const std::lock_guard lock(mutex_);
    messages_.ended(name, birth, seq);
  }
  session::Stuck of(const inbox::Name& name, inbox::Incarnation birth) {
    const std::lock_guard lock(mutex_);
    return messages_.of(name, birth);
  }

 private:
  std::mutex mutex_;
  session::StuckMessages messages_;
};

/// The reason why the node does not serve yet, in words for operators.
class WaitsFor {
 public:
  /// Returns true if the reason has changed.
  bool set(const std::string& what) {
    const std::lock_guard lock(mutex_);
    return std::exchange(what_, what) != what;
  }
  std::string get() const {
    const std::lock_guard lock(mutex_);
    return what_;
  }

 private:
  mutable std::mutex mutex_;
  std::string what_;
};

struct NodeState {
  config::Options options;
  Clock clock;
  LivenessEpoch epoch;
  std::uint64_t seed = 0;
  // Maximum number of client connections, derived from the file descriptor limit.
  DescriptorBudget descriptors;
  std::atomic<std::uint64_t> connections_max{0};  // changes with the sinks, bridges and services
  std::size_t hash_threads = 1;
  /// The users that were configured at startup. A reload does not change this member, but sends a
  /// new auth::Directory to each loop.
  auth::DirectoryRef users;
  AuthCounters auth_counters;
  std::uint64_t queue_memory_bytes = 0;  // set before any actor runs
  SharedBudgets budgets;
  StuckTable stuck;
  /// See broker::Shared::advance_time().
  std::array<std::atomic<std::uint64_t>, queue::Stamps::kTopics + 1> last_times{};
  LogStats log_stats;
  SharedDiskHealth disk;
  /// Thread-safe. Set before the stores open.
  std::function<host::DiskRoom()> disk_room = [] { return host::DiskRoom{}; };
  BridgeStatus bridges;
  SinkStatus sinks;
  SharedDrops drops;
  BalancerStatus balancers;
  ReloadStatus reloads;
  Published<admin::BackupInfo> backups;  // by ScheduledBackups; null without a schedule
  // The node's stats over the last hour, oldest first and ending with the current values. Published
  // by the monitor.
  Published<std::vector<admin::NodeStats>> stats;
  Published<std::vector<tenant::BudgetOutlook>> outlook;  // by the monitor, once a second
  // Only the control loop uses these two. They outlast its actors, which each liveness epoch
  // renews.
  std::shared_ptr<problem::Watch> problems;
  std::shared_ptr<journal::Buffer> journal;
  admin::SocketCounters ctl;
  net::Expiries expiries;  // of certificates and revocation lists
  /// By the machine's clock, which OpenSSL uses, too.
  node::ExpiryWarnings expiry_warnings() const {
    return expiries.warnings(static_cast<std::int64_t>(Clock::wall_ms() / 1000));
  }
  TenantUsage usage;
  Published<setup::Rules> tenant_rules;           // published by the main thread
  Published<tenant::ExpiryLimits> expiry_limits;  // likewise, once the node serves
  // The users, bans and other records that operators have stored. Published by the dist store;
  // never null.
  Published<records::Table> records;
  /// By the token checker: auth::KeySet::digests() of the keys at `auth.token_jwks_url`.
  Published<std::vector<std::uint64_t>> issuer_keys;
  SharedTenantReadings readings;
  InternedNames tenants;
  SharedReceivers receivers;
  /// For each node, the latest liveness epoch (period of service) that has ended, according to this
  /// node's replica of the dist range.
  Published<std::map<NodeId, EpochNumber>> ended_epochs;
  SharedInMemorySessions in_memory_sessions;  // only used without a cluster
  SharedRetained retained;
  std::vector<SharedRetainedWrites> retained_writes;  // by loop
  std::atomic<std::uint16_t> loops_past_wills{0};     // see broker::Shared
  /// Open connections per loop. The acceptor picks the loop with the fewest.
  std::vector<std::atomic<std::uint64_t>> connections;
  std::uint64_t open_connections() const {
    return std::accumulate(connections.begin(), connections.end(), std::uint64_t{0});
  }
  std::atomic<std::uint64_t> connections_refused{0};  // refused because of connections_max
  /// The time at which all loops and stores last answered the monitor, by CLOCK_BOOTTIME. Initially
  /// the start time.
  std::atomic<std::uint64_t> answered_us{Clock::monotonic_us()};

  /// The node's lifecycle state, written by the main thread. An actor address below is safe to read
  /// once this state says that the actor exists.
  std::atomic<node::State> lifecycle{};
  std::atomic<bool> sheds_clients{false};  // by the cluster actor
  node::State state() const { return lifecycle.load().with_bad_disk(sheds_clients); }
  std::atomic<unsigned> stores_failing{0};  // stores whose data is not open
  /// By StoreKind; see stores::Node::merge_rewritten().
  std::array<std::atomic<std::uint64_t>, 4> rewritten{};

  // The voter counts of the ranges that this node leads. Published by the cluster actor, which also
  // writes the next three members.
  Published<std::vector<cluster::RangeVoters>> voters;
  std::atomic<std::int64_t> margin{0};  // further node failures that the cluster can survive
  std::atomic<std::uint32_t> nodes{1};  // connected nodes, including this one
  std::atomic<std::uint32_t> rank{0};   // see broker::Shared
  /// The cluster's data format version (mqtt/node/stores/range_levels.h). The stores write it.
  std::atomic<std::uint32_t> level{kOldestLevel};
  SharedCounters counters;
  /// The network to other nodes; null without a cluster.
  Network* network = nullptr;
  Published<balancers::View> inboxes;   // by the cluster actor
  Published<setup::Runners> runners;    // likewise
  Published<std::set<NodeId>> members;  // likewise; the core nodes, with this one
  /// True if this node runs the sink or bridge whose queue or session is at `key`.
  bool runs(const setup::Id& id, std::string_view key) const {
    if (network == nullptr) return true;
    const auto view = inboxes.newest();
    const auto able = runners.newest();
    return view && able &&
           able->runner_of(id, NodeId{view->runner_of(key).value}).value == view->self.value;
  }
  setup::Author author() const {
    const auto known = members.newest();
    return {epoch.node, network == nullptr, known ? *known : std::set<NodeId>()};
  }
  Published<setup::FileOutcome> file_outcome;  // by the first loop
  /// The revision of the records whose definitions this node obeys; by the main thread.
  std::atomic<std::uint64_t> revision_in_force{0};
  WaitsFor waits_for;  // why the node does not serve clients yet; empty once it does
  /// The times at which this node's leases expire, by Clock::cluster_us():
  /// * serve_until_us: until then, its copies of routes and retained messages count as current.
  /// * epoch_until_us: until then, its liveness epoch is valid.
  /// Loops check the leases after each socket read, with act_until_us().
  std::array<std::atomic<std::uint64_t>, 4> serve_until_us{};  // by StoreKind; dist and retain
  std::atomic<std::uint64_t> epoch_until_us{0};

  // Listeners and actor addresses, set while the node starts.
  net::Listeners listeners;
  caf::actor admin;
  caf::actor cluster;  // null without a network
  std::vector<caf::actor> loop_actors;
  /// By loop, for the loops of the next epoch. Only the main thread uses the map.
  std::map<std::uint16_t, std::shared_ptr<broker::Stories>> stories;
  caf::actor route_keeper;
  caf::actor authenticator;
  caf::actor acceptor;

  std::array<caf::actor, 4> stores;  // by StoreKind
  /// The cluster time until which this node may serve. Unlimited without a cluster.
  std::uint64_t act_until_us() const {
    if (network == nullptr) return ~std::uint64_t{0};
    if (clock.awaits_verdict()) return 0;
    return std::min(serve_until(StoreKind::dist), epoch_until_us.load(std::memory_order_relaxed));
  }
  std::uint64_t serve_until(StoreKind store) const {
    return serve_until_us[static_cast<std::size_t>(store)].load(std::memory_order_acquire);
  }
  bool has_lease() const { return Clock::cluster_us() < act_until_us(); }
  /// The ranges of each store at the time when the node began to serve. Actors use them as their
  /// initial routing table for commands, and learn of later changes from the stores' replies.
  std::array<std::vector<range::Descriptor>, 4> ranges;
};

}  // namespace skald::actors
