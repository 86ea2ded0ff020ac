// The node, as a loop's broker knows it.
//
// Constant while the loop lives. All loops of the node share the objects behind the interfaces,
// which guard themselves.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "config/base/ids.h"
#include "config/options.h"
#include "kv/range/descriptor.h"
#include "kv/range/serve_lease.h"
#include "kv/timing.h"
#include "mqtt/auth/directory.h"
#include "mqtt/broker/monitoring/journal.h"
#include "mqtt/dispatch/inbox_delivery.h"
#include "mqtt/dispatch/receivers.h"
#include "mqtt/inbox/in_memory_sessions.h"
#include "mqtt/inbox/types.h"
#include "mqtt/retain/state_machine.h"
#include "mqtt/session/stuck_messages.h"
#include "mqtt/tenant/totals.h"
#include "mqtt/wire/delivery_channel.h"

namespace skald::broker {

/// The deadlines of the node's leases, and the time now, by a clock that never steps. The defaults
/// are those of a node without a cluster.
struct Leases {
  std::uint64_t now_us = 0;
  /// The earlier end of its serve lease of dist and of its liveness epoch.
  std::uint64_t act_until_us = ~std::uint64_t{0};
  std::uint64_t epoch_until_us = ~std::uint64_t{0};
  std::uint64_t retain_until_us = ~std::uint64_t{0};

  /// The node's routes include every change that any node has acknowledged.
  bool may_act() const { return now_us < act_until_us; }
  /// So do its retained messages.
  bool has_retained() const { return now_us < retain_until_us; }
  /// False: other nodes may have ended the epoch of this one.
  bool is_alive() const { return now_us < epoch_until_us; }
  /// wire::certain_silence_us of another node. The serve lease began when a majority had answered.
  std::uint64_t certain_silence_us(std::uint64_t silent_us) const {
    // Cut off, it acknowledges nothing, though its connections to the others end after a while.
    if (!may_act()) return 0;
    const std::uint64_t left_us = std::min(act_until_us - now_us, timing::kServeLeaseUs);
    return wire::certain_silence_us(silent_us, timing::kServeLeaseUs - left_us);
  }
};

/// Facts about the node that change while a loop works. The broker draws the conclusions.
class Shared {
 public:
  /// A view that stands for the tenant's name everywhere, for good.
  virtual std::string_view intern(std::string_view tenant) = 0;
  /// The newest retained messages, when they are not those of `version`; null otherwise. Moves
  /// `version` on.
  virtual std::shared_ptr<const retain::RetainSnapshot> newer_retained(std::uint64_t& version) = 0;
  /// Likewise the records of operators.
  virtual records::TableRef newer_records(std::uint64_t& /*version*/) { return nullptr; }
  virtual Leases leases() const { return {}; }
  /// The message behind which connections of a persistent session keep ending. All loops share it,
  /// because a client may come back to another one.
  virtual session::Stuck stuck_of(const inbox::Name& name, inbox::Incarnation birth) = 0;
  /// One more has; `seq` 0: behind nothing.
  virtual void ended_behind(const inbox::Name& name, inbox::Incarnation birth, inbox::Seq seq) = 0;
  /// Those that are connected, and this one.
  virtual std::uint32_t nodes() const { return 1; }
  /// How long another node has not been heard; ~0: it is not connected.
  virtual std::uint64_t silent_us(NodeId) const { return ~std::uint64_t{0}; }
  /// The newest epoch of another node that this node knows to have ended; 0: none.
  virtual EpochNumber ended(NodeId) const { return {}; }

 protected:
  ~Shared() = default;
};

struct Node {
  const config::Options& options;
  LivenessEpoch epoch;
  std::uint64_t seed = 0;
  std::uint16_t loops = 1;
  std::uint64_t queue_memory_bytes = ~std::uint64_t{0};  // for queues of connections, of all loops
  auth::DirectoryRef users;  // at the start; on_rules() brings the next ones
  /// When the node began to serve; command channels learn later ones from replies.
  std::vector<range::Descriptor> inbox_ranges;
  std::vector<range::Descriptor> retain_ranges;
  dispatch::NodeReceivers& receivers;  // of all loops
  tenant::Totals& usage;
  Shared& shared;
  Journal& journal;  // of this loop
  /// Of all loops. Null: the node is in a cluster, and every session has a record there.
  inbox::InMemorySessions* in_memory_sessions = nullptr;
  dispatch::FleetOptions fleet{};

  /// Nobody else publishes to clients of this node, or takes their sessions.
  bool is_alone() const { return in_memory_sessions != nullptr; }
};

}  // namespace skald::broker
