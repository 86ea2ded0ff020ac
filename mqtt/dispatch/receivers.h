// All receivers of a topic on and beyond this node, found in one walk: subscribers of its loops,
// persistent sessions, shared groups, and other nodes.
//
// A node has one table, and every loop matches against its own snapshot of it, an O(1) copy. Loops
// change it themselves: a subscription counts on all loops of its node from the moment it is read.
// The subscriptions of a loop's sessions are in the table, too, but only that loop looks inside;
// the others see that it is there. The dist range's routes come with take_routes().
#pragma once

#include <absl/container/inlined_vector.h>
#include <absl/functional/function_ref.h>

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "mqtt/codec/packets.h"
#include "mqtt/dist/route_snapshot.h"
#include "mqtt/dist/route_table.h"
#include "mqtt/topic/counted.h"
#include "mqtt/topic/tenant_tries.h"

namespace skald::session {
class Session;
}

namespace skald::dispatch {

inline constexpr std::uint32_t kMaxLoops = 64;
/// Of the clients of a node, and of all that the dist range has.
inline constexpr std::size_t kMaxFilters = 10'000'000;

/// One bit for each loop of this node.
using LoopMask = std::uint64_t;

struct LocalSubscription {
  session::Session* session = nullptr;
  codec::SubscriptionOptions options;
  std::uint32_t id = 0;  // subscription identifier; 0: none
};

/// The sessions of one loop that have one filter, in order of subscription; most filters have one.
/// Everything but `loop` is that loop's alone. Empty in old snapshots once nobody is left.
struct LoopSubscribers : topic::Counted {
  explicit LoopSubscribers(std::uint16_t of) : loop(of) {}

  const std::uint16_t loop;
  absl::InlinedVector<LocalSubscription, 1> sessions;
};
using LoopSubscribersRef = topic::Ref<LoopSubscribers>;

/// All receivers of one filter. Most filters of a fleet have one loop and nothing else.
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
  /// Null: the loop has no subscribers.
  LoopSubscribers* find(std::uint16_t loop) const;
  /// Of the dist range; null: none.
  const topic::Ref<dist::RouteSet>* routes() const {
    return rest_ && rest_->routes ? &rest_->routes : nullptr;
  }

  void add(LoopSubscribersRef loop);
  /// Requires: the loop is there.
  void remove(std::uint16_t loop);
  void set_routes(topic::Ref<dist::RouteSet> routes);

 private:
  /// Never changed once it is in a table: snapshots share it.
  struct Rest : topic::Counted {
    std::vector<LoopSubscribersRef> loops;  // beyond first_
    topic::Ref<dist::RouteSet> routes;
  };

  void set_rest(std::vector<LoopSubscribersRef> loops, topic::Ref<dist::RouteSet> routes);

  LoopSubscribersRef first_;
  topic::Ref<const Rest> rest_;
};

using ReceiverTries = topic::TenantTries<Receivers>;

/// The table of a node. This one is for loops in one thread; a shell with more threads has one that
/// locks (actors/shared_receivers.h). Outlives the loops.
class NodeReceivers {
 public:
  NodeReceivers() = default;
  virtual ~NodeReceivers() = default;
  NodeReceivers(const NodeReceivers&) = delete;
  NodeReceivers& operator=(const NodeReceivers&) = delete;

  /// See topic::FilterTrie. Requires: nothing is in it yet.
  void seed(std::uint64_t hash_seed) { tries_ = ReceiverTries(hash_seed); }

  /// Takes part in a change: true when the tries are not what they were.
  using Change = absl::FunctionRef<bool(ReceiverTries&)>;
  virtual void change(Change change) { version_ += change(tries_) ? 1 : 0; }

  /// Replaces `seen` by a snapshot of now, and `version` by its version, unless it is that.
  virtual void refresh(ReceiverTries& seen, std::uint64_t& version) const {
    if (version == version_) return;
    version = version_;
    seen = tries_;
  }

  /// Different filters in the table.
  virtual std::size_t size() const { return tries_.size(); }

 protected:
  ReceiverTries tries_;

 private:
  std::uint64_t version_ = 1;
};

/// Takes over the changes of the dist range since the last call, from its replica on this node.
void take_routes(dist::RouteTable& routes, NodeReceivers& to);

/// take_routes() in pieces, for the table of a replica that was just rebuilt. Each filter goes from
/// its old routes to its new ones in one step, so no match misses a route that both tables have.
class RouteSwap {
 public:
  /// Both must exist at each step(), and `routes` must not change until the last one.
  RouteSwap(dist::RouteTable& routes, NodeReceivers& to);

  /// Looks at up to `filters` more. True: all routes are taken over.
  bool step(std::size_t filters);

 private:
  using Trie = topic::FilterTrie<Receivers>;

  dist::RouteTable& routes_;
  NodeReceivers& to_;
  std::vector<dist::RouteTable::Changed> new_;
  std::vector<std::pair<std::string, Trie>> old_;  // snapshots, by tenant
  std::size_t tenant_ = 0;                         // in old_
  std::optional<Trie::Walk> walk_;                 // of that tenant
};

}  // namespace skald::dispatch
