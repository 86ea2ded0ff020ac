// Tracks which loops of this node subscribe to each filter, and whether the node's route for it
// exists in the cluster.
//
// One per node, owned by broker::RouteKeeper. It handles only unshared subscriptions of transient
// sessions. Each loop reports when a filter gains its first subscriber or loses its last. The node
// keeps one route per filter and liveness epoch in the dist range, so that other nodes forward
// matching messages (design.md section 5). Delivery within the node needs no route (receivers.h).
// The class outputs route changes to propose, and the answers that SUBACKs wait for.
//
// Each (tenant, filter) is in one of four states:
// * absent: No loop wants the filter, and there is no route. subscribe() leads to "adding".
// * adding: An add is queued or in flight. Success leads to "present". A failure leads to
//   "removing" if the route may exist anyway, and to "absent" if not.
// * present: The route is applied. The last unsubscribe() leads to "removing". When the first
//   subscription of QoS 1 or 2 comes or the last one goes, the route is added again.
// * removing: A removal is queued or in flight. Success leads to "absent", or to "adding" if a loop
//   has subscribed meanwhile. If a loop subscribes before the removal is proposed, the route just
//   stays. A failed removal is proposed again by retry(), so that no route is left behind.
//
// Invariant: each filter has at most one change in flight.
#pragma once

#include <absl/container/flat_hash_set.h>
#include <absl/container/inlined_vector.h>
#include <absl/hash/hash.h>
#include <absl/strings/string_view.h>

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "config/base/ids.h"
#include "config/base/packed_string.h"
#include "mqtt/broker/dispatch/receivers.h"
#include "mqtt/state/dist/types.h"

namespace skald::dispatch {

struct NodeRoutesLimits {
  // Limit on filters, including those whose route is being added or removed. Beyond it, subscribe()
  // is answered with `full`.
  std::size_t max_filters = kMaxFilters;
  std::size_t max_changes_per_batch = 1000;  // per dist command
  // Limit on the total size of the tenant names and filters in a batch. A batch with a single
  // change may exceed it.
  std::size_t max_bytes_per_batch = 1 << 20;
  // While this many batches are in flight, further changes are queued, at most one per filter. The
  // value must not exceed range::kChannelWindow.
  std::size_t max_batches_in_flight = 16;
};

/// The answer to a loop's subscribe().
enum class SubscribeOutcome : std::uint8_t {
  done,       // the route is applied and visible to every node
  failed,     // the route could not be added; subscribe again to retry
  full,       // a limit is reached, such as max_filters; nothing was changed
  cancelled,  // the loop unsubscribed before the route was added
};

class NodeRoutes {
 public:
  struct Batch {
    std::uint64_t id = 0;  // batches are numbered consecutively from 1
    dist::ChangeRoutes command;
  };
  struct Answer {
    std::uint32_t loop = 0;
    std::uint64_t token = 0;
    SubscribeOutcome outcome = SubscribeOutcome::done;

    bool operator==(const Answer&) const = default;
  };
  /// Work for the caller, to be done in the order of the fields.
  struct Ready {
    // Propose these in order on one command channel, and pass each result to on_reply().
    std::vector<Batch> proposals;
    std::vector<Answer> answers;  // send each to the loop that it names
  };
  /// The outcome of one change of a batch.
  enum class Outcome : std::uint8_t {
    visible,  // applied on every replica that may be used to match topics
    refused,  // not applied, and never will be
    // No answer will come. The change may or may not be applied, but it cannot take effect after a
    // later change on the same command channel.
    unknown,
  };

  /// Maps the dist range's result to an Outcome. Success becomes `visible`, so call this only after
  /// all serving replicas have applied the change.
  static constexpr Outcome outcome_of(dist::RouteResult result) {
    return dist::is_refused(result) ? Outcome::refused : Outcome::visible;
  }

  explicit NodeRoutes(LivenessEpoch self, NodeRoutesLimits limits = {})
      : self_(self), limits_(limits) {}

  /// Call this when a loop gets its first subscriber of `filter`. The filter must be valid and have
  /// no `$share/` prefix. Repeated calls are allowed. Each call gets one answer, which carries its
  /// `token`. Call it again when `qos0` changes: whether all those subscribers have QoS 0.
  void subscribe(std::string_view tenant, std::string_view filter, std::uint32_t loop,
                 std::uint64_t token, bool qos0 = false);

  /// Call when the loop's last subscriber of `filter` has gone. No effect if the loop is not
  /// subscribed.
  void unsubscribe(std::string_view tenant, std::string_view filter, std::uint32_t loop);

  /// Takes the answer to a batch; batches may be answered in any order. Requires: the batch is in
  /// flight, and there is one outcome for each of its changes.
  void on_reply(std::uint64_t batch, std::span<const Outcome> outcomes);
  /// Like on_reply(), with Outcome::refused for every change in the batch.
  void on_refused(std::uint64_t batch);

  /// Proposes failed removals again. Call it periodically, every 100 ms to 1 s.
  void retry();

  bool has_ready() const;
  Ready take_ready();

  /// The loops that want exactly this filter.
  LoopMask loops_of(std::string_view tenant, std::string_view filter) const;

  // The number of filters that a loop wants, or whose route is still being removed.
  std::size_t filters() const { return filters_.size(); }
  // The number of filters whose route is being added or removed.
  std::size_t transitions() const { return transitions_; }
  std::size_t removals_to_retry() const { return to_retry_.size(); }

  /// Aborts when an invariant of the state is broken. For simulation and tests: slow.
  void check_invariants() const;

 private:
  struct Waiter {
    std::uint32_t loop;
    std::uint64_t token;
  };
  enum class Phase : std::uint8_t {
    adding,    // an add is queued or in flight
    removing,  // a removal is queued or in flight
    stuck,     // a removal has failed, and waits for retry()
  };
  struct Transition {
    std::string_view key;  // points to Filter::key
    Phase phase = Phase::adding;
    bool may_exist = false;  // earlier changes may have left the route in place
    bool is_update = false;  // the route is present, and only its `qos0` is to change
    bool qos0 = false;       // of the route as it was last proposed
    bool is_intact = false;  // the route is present, and its removal has not been proposed yet
    // Subscribe requests that wait for the route to be added. If a removal is pending, the route is
    // added again afterwards.
    absl::InlinedVector<Waiter, 1> waiters{};
  };
  /// The state of one filter. All fields but the key are mutable, because filters are stored in a
  /// set, whose elements are const.
  struct Filter {
    explicit Filter(std::string_view of) : key(of) {}

    PackedString key;  // the tenant and filter, joined by key_of()
    mutable LoopMask loops = 0;
    mutable LoopMask with_acks = 0;  // those of them that have subscribers of QoS 1 or 2
    // The pending change of the route, or null if the route is present and no change is pending.
    mutable std::unique_ptr<Transition> transition{};
  };
  struct ByKey {
    using is_transparent = void;
    static std::string_view key(std::string_view key) { return key; }
    static std::string_view key(const Filter& filter) { return filter.key.view(); }
  };
  struct Hash : ByKey {
    template <class T>
    std::size_t operator()(const T& of) const {
      return absl::Hash<absl::string_view>()({key(of).data(), key(of).size()});
    }
  };
  struct Equal : ByKey {
    template <class A, class B>
    bool operator()(const A& a, const B& b) const {
      return key(a) == key(b);
    }
  };

  static std::string key_of(std::string_view tenant, std::string_view filter);
  const Filter& filter_of(const Transition& transition) const;
  Transition& begin(const Filter& filter);
  void enqueue(Transition& transition, Phase phase);
  void update(const Filter& filter);
  void finish(Transition& transition);
  void answer_all(Transition& transition, SubscribeOutcome outcome);
  void on_added(Transition& transition, Outcome outcome);
  void on_removed(Transition& transition, Outcome outcome);
  Batch next_batch();

  LivenessEpoch self_;
  NodeRoutesLimits limits_;
  absl::flat_hash_set<Filter, Hash, Equal> filters_;
  std::size_t transitions_ = 0;
  // Changes not yet proposed, at most one per filter. The phase tells whether to add or remove the
  // route.
  std::deque<Transition*> to_propose_;
  std::vector<Transition*> to_retry_;                            // failed removals (Phase::stuck)
  std::map<std::uint64_t, std::vector<Transition*>> in_flight_;  // by batch
  std::uint64_t last_batch_ = 0;
  std::vector<Answer> answers_;
};

}  // namespace skald::dispatch
