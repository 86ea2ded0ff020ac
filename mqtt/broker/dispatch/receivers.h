// The table in which loops find the receivers of a topic: transient subscribers on this node,
// persistent sessions, shared groups, and other nodes.
//
// A node has one table, and every loop matches against its own snapshot of it, an O(1) copy. Loops
// change the table directly, so a subscription takes effect on all loops at once. Each loop's
// subscriber lists are private to it; other loops see only that a list exists. The routes share
// their memory with the dist range's own tries.
#pragma once

#include <absl/container/inlined_vector.h>
#include <absl/functional/function_ref.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "mqtt/protocol/codec/packets.h"
#include "mqtt/protocol/topic/counted.h"
#include "mqtt/protocol/topic/tenant_tries.h"
#include "mqtt/state/dist/route_snapshot.h"
#include "mqtt/state/dist/route_table.h"

namespace skald::session {
class Session;
}

namespace skald::dispatch {

inline constexpr std::uint32_t kMaxLoops = 64;
/// The maximum number of filters in a node's table, counting both local subscriptions and the
/// routes of the dist range.
inline constexpr std::size_t kMaxFilters = 10'000'000;

/// One bit for each loop of this node.
using LoopMask = std::uint64_t;

struct LocalSubscription {
  session::Session* session = nullptr;
  codec::SubscriptionOptions options;
  std::uint32_t id = 0;  // subscription identifier; 0: none
};

/// The route to their node that a loop's subscribers of one filter need.
enum class RouteNeed : std::uint8_t { none, qos0, any_qos };

/// The sessions of one loop that subscribe to one filter, in order of subscription; usually just
/// one. Other loops may read only `loop`. Old snapshots see an empty list once the last session has
/// left.
struct LoopSubscribers : topic::Counted {
  explicit LoopSubscribers(std::uint16_t of) : loop(of) {}

  RouteNeed need() const {
    return sessions.empty() ? RouteNeed::none
           : with_acks == 0 ? RouteNeed::qos0
                            : RouteNeed::any_qos;
  }

  const std::uint16_t loop;
  std::uint32_t with_acks = 0;  // the `sessions` with QoS 1 or 2
  absl::InlinedVector<LocalSubscription, 1> sessions;
};
using LoopSubscribersRef = topic::Ref<LoopSubscribers>;

/// The loops that have subscribers of one filter. Optimised for a single loop, because most filters
/// belong to one device.
class Receivers {
 public:
  bool empty() const { return !first_ && !rest_; }

  /// Calls visit(const LoopSubscribersRef&) for each loop.
  template <class F>
  void for_each_loop(F&& visit) const {
    if (first_) visit(first_);
    if (!rest_) return;
    for (const LoopSubscribersRef& loop : rest_->loops) visit(loop);
  }
  /// Returns the loop's subscribers, or null if it has none.
  LoopSubscribers* find(std::uint16_t loop) const;

  void add(LoopSubscribersRef loop);
  /// Requires: the loop has been added.
  void remove(std::uint16_t loop);

 private:
  /// The subscriber lists of further loops. It is never changed once it is in a table, because
  /// snapshots share it.
  struct Rest : topic::Counted {
    std::vector<LoopSubscribersRef> loops;  // all except first_
  };

  void set_rest(std::vector<LoopSubscribersRef> loops);

  LoopSubscribersRef first_;
  topic::Ref<const Rest> rest_;
};

struct ReceiverTries {
  topic::TenantTries<Receivers> local;
  dist::RouteSnapshot routes;
  // Incremented when the route table is replaced, because a new table may reuse the version numbers
  // of the old one.
  std::uint64_t route_table = 0;

  /// Returns the number of filters. One that is in both `local` and `routes` counts twice.
  std::size_t size() const { return local.size() + routes.tries().size(); }
};

/// A node's table of receivers, which must outlive the loops. This base class is single-threaded;
/// actors/state/shared_receivers.h adds locking.
class NodeReceivers {
 public:
  NodeReceivers() = default;
  virtual ~NodeReceivers() = default;
  NodeReceivers(const NodeReceivers&) = delete;
  NodeReceivers& operator=(const NodeReceivers&) = delete;

  /// Sets the hash seed of the tries (see topic::FilterTrie). Requires: the table is still empty.
  void seed(std::uint64_t hash_seed) { tries_.local = topic::TenantTries<Receivers>(hash_seed); }

  /// Modifies the tries, and returns true if it has changed them.
  using Change = absl::FunctionRef<bool(ReceiverTries&)>;
  virtual void change(Change change) { version_ += change(tries_) ? 1 : 0; }

  /// Updates `seen` and `version` to the current snapshot, unless they are up to date.
  virtual void refresh(ReceiverTries& seen, std::uint64_t& version) const {
    if (version == version_) return;
    version = version_;
    seen = tries_;
  }

  /// Returns the number of filters in the table.
  virtual std::size_t size() const { return tries_.size(); }

 protected:
  ReceiverTries tries_;

 private:
  std::uint64_t version_ = 1;
};

/// Puts a snapshot of this node's route table `routes` into `to`, in O(1). If the whole table has
/// been replaced, the old snapshot may be slow to destroy, so it is returned to the caller.
std::optional<dist::RouteSnapshot> take_routes(dist::RouteTable& routes, NodeReceivers& to);

}  // namespace skald::dispatch
