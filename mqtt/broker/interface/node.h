// The node-wide settings and services that a loop's broker uses.
//
// Constant while the loop lives. All loops of the node share the objects behind the interfaces,
// which are thread-safe.
#pragma once

#include <absl/functional/function_ref.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "config/base/ids.h"
#include "config/base/release.h"
#include "config/base/wall_time.h"
#include "config/options.h"
#include "kv/range/descriptor.h"
#include "kv/range/serve_lease.h"
#include "kv/timing.h"
#include "mqtt/access/auth/directory.h"
#include "mqtt/access/tenant/storage_budgets.h"
#include "mqtt/access/tenant/totals.h"
#include "mqtt/broker/dispatch/inbox_delivery.h"
#include "mqtt/broker/dispatch/receivers.h"
#include "mqtt/broker/monitoring/client_log.h"
#include "mqtt/broker/session/stuck_messages.h"
#include "mqtt/broker/wire/delivery_channel.h"
#include "mqtt/state/inbox/in_memory_sessions.h"
#include "mqtt/state/inbox/types.h"
#include "mqtt/state/retain/state_machine.h"

namespace skald::setup {
struct File;
}

namespace skald::broker {

class Stories;

/// The deadlines of the node's leases, and the present time, by a monotonic clock. The defaults are
/// those of a node without a cluster.
struct Leases {
  std::uint64_t now_us = 0;
  /// The node may serve clients until this time, when its serve lease or its liveness epoch
  /// expires.
  std::uint64_t act_until_us = ~std::uint64_t{0};
  std::uint64_t epoch_until_us = ~std::uint64_t{0};
  std::uint64_t retain_until_us = ~std::uint64_t{0};

  /// True if the node's routes include every change that any node has acknowledged.
  bool may_act() const { return now_us < act_until_us; }
  /// True if the node's retained messages include every acknowledged change.
  bool has_retained() const { return now_us < retain_until_us; }
  /// True if this node's liveness epoch is certainly still valid. Otherwise the other nodes may
  /// have declared this node dead.
  bool is_alive() const { return now_us < epoch_until_us; }
  /// Decides whether another node is to blame for having been silent for `silent_us`. Returns
  /// `silent_us` if so, and 0 if this node itself may be cut off. The decision uses the start of
  /// our serve lease, when a majority could certainly still reach us.
  std::uint64_t certain_silence_us(std::uint64_t silent_us) const {
    // Without a lease, this node itself may be cut off, so do not blame the other node. Otherwise
    // we would stop waiting for it, and acknowledge publishes that it never got.
    if (!may_act()) return 0;
    const std::uint64_t left_us = std::min(act_until_us - now_us, timing::kServeLeaseUs);
    return wire::certain_silence_us(silent_us, timing::kServeLeaseUs - left_us);
  }
};

/// Counts the retained publishes of QoS 0 that one loop has had from its clients
/// (retained/earlier_writes.h).
struct RetainedWrites {
  std::uint64_t taken = 0;
  std::uint64_t done = 0;  ///< stored or refused
};

/// The node-wide state that changes while a loop runs.
class Shared {
 public:
  /// Returns the node-wide interned name of the tenant, which stays valid for ever.
  virtual std::string_view intern(std::string_view tenant) = 0;
  /// Returns the newest retained messages and updates `version`. Returns null if `version` is
  /// current.
  virtual std::shared_ptr<const retain::RetainSnapshot> newer_retained(std::uint64_t& version) = 0;
  /// Each loop sets its own counts, and reads those of all.
  virtual void set_retained_writes(std::uint16_t loop, RetainedWrites writes) = 0;
  virtual RetainedWrites retained_writes(std::uint16_t loop) const = 0;
  /// Adds to the number of loops that have published the wills of the node's stop, and returns it.
  virtual std::uint16_t add_loops_past_wills(std::uint16_t /*more*/) { return UINT16_MAX; }
  /// Like newer_retained(), for the operators' records.
  virtual records::TableRef newer_records(std::uint64_t& /*version*/) { return nullptr; }
  virtual Leases leases() const { return {}; }
  virtual WallTime wall_time() const { return {}; }
  /// Returns the queued message on which a client is stuck: the client keeps disconnecting without
  /// acking it. All loops share this record, because the client may reconnect to any of them.
  virtual session::Stuck stuck_of(const inbox::Name& name, inbox::Incarnation birth) = 0;
  /// Records that the client has disconnected once more without acking message `seq`. Pass 0 if
  /// there is no such message.
  virtual void ended_behind(const inbox::Name& name, inbox::Incarnation birth, inbox::Seq seq) = 0;
  /// The node's present file. Never null.
  virtual std::shared_ptr<const setup::File> file() const = 0;
  /// True once the first loop has given a Ready::file_outcome.
  virtual bool has_file_outcome() const = 0;
  /// See setup::Author.
  virtual std::set<NodeId> members() const { return {}; }
  /// The cluster's level, as far as this node knows it.
  virtual std::uint32_t level() const { return kOldestLevel; }
  /// The number of connected nodes, including this one.
  virtual std::uint32_t nodes() const { return 1; }
  /// The number of those whose id is lower than this node's.
  virtual std::uint32_t rank() const { return 0; }
  /// Replaces one of the times of queue::Stamps by next(time) in one step, and returns the new one.
  using NextTime = absl::FunctionRef<std::uint64_t(std::uint64_t)>;
  virtual std::uint64_t advance_time(std::size_t /*index*/, NextTime next) { return next(0); }
  /// The time since another node was last heard from; ~0 if it is not connected.
  virtual std::uint64_t silent_us(NodeId) const { return ~std::uint64_t{0}; }
  /// LinkState::delay_us of the link to that node; for node 0, the longest of all.
  virtual std::uint64_t delay_us(NodeId) const { return 0; }
  /// Returns the given node's newest liveness epoch that is known to have ended, or 0 if there is
  /// none.
  virtual EpochNumber ended(NodeId) const { return {}; }

 protected:
  ~Shared() = default;
};

struct Node {
  const config::Options& options;
  LivenessEpoch epoch;
  std::uint64_t seed = 0;
  std::uint16_t loops = 1;
  // Memory for the queues of all connections of the node. Copies on their way get half as much.
  std::uint64_t queue_memory_bytes = ~std::uint64_t{0};
  auth::DirectoryRef users;  // the initial users; on_rules() brings updates
  /// The ranges at the time when the node began to serve. Command channels learn of later ones from
  /// replies.
  std::vector<range::Descriptor> inbox_ranges;
  std::vector<range::Descriptor> retain_ranges;
  dispatch::NodeReceivers& receivers;  // shared by all loops
  tenant::Totals& usage;
  tenant::StorageBudgets& budgets;
  Shared& shared;
  ClientLog& client_log;  // not shared: each loop has its own client_log
  /// The sessions that have no record in an inbox range, shared by all loops. Null in a cluster,
  /// where every session has such a record.
  inbox::InMemorySessions* in_memory_sessions = nullptr;
  dispatch::FleetOptions fleet{};
  /// Broker::stories() of this loop in the node's previous epoch; may be null.
  std::shared_ptr<Stories> stories{};

  /// True if no other node publishes to this node's clients, or takes over their sessions.
  bool is_alone() const { return in_memory_sessions != nullptr; }
  /// The number of loops in the cluster, if all nodes are like this one.
  std::uint64_t all_loops() const { return std::uint64_t{loops} * shared.nodes(); }
};

}  // namespace skald::broker
