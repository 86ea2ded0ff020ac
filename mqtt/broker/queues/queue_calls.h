// Sends the loop's operations to queues, and changes the queues' routes. Most work on a queue has
// several steps in different ranges, so each call takes the next step as a callback.
//
// A part of the loop's broker. Calls to one queue are applied in order, and so are route changes.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "mqtt/broker/loop/inbox_calls.h"
#include "mqtt/broker/loop/loop_state.h"
#include "mqtt/state/queue/names.h"

namespace skald::broker {

class QueueCalls {
 public:
  using Answered = std::function<void(const queue::Answer&)>;
  /// A completion callback. It is never called once the node's liveness epoch has ended.
  using Done = std::function<void()>;

  QueueCalls(LoopState& loop, InboxCalls& inbox) : loop_(loop), inbox_(inbox) {}

  /// Returns a callback that runs `done` once it has been called `count` times.
  static Done after(std::size_t count, Done done) {
    return [left = std::make_shared<std::size_t>(count), done = std::move(done)] {
      if (--*left == 0) done();
    };
  }

  /// Sends `operation` to the queue `id` (mqtt/state/queue/names.h), and passes the result to
  /// `answered`.
  void call(std::string_view tenant, std::string_view id, queue::Operation operation,
            Answered answered = {});
  /// Builds a Join or a Declare; `may_found` says whether it may create the queue. Returns nullopt
  /// if the operation is no longer wanted.
  using Founding = std::function<std::optional<queue::Operation>(bool may_found)>;
  /// Like call(), but for an operation that may create a queue, which counts against the tenant's
  /// TotalQueues. If the operation fails only because other calls have reserved the remaining
  /// quota, it is retried, since those calls may not use their reservations.
  void call_to_found(const std::string& tenant, const std::string& id, const Founding& make,
                     const Answered& answered, bool is_last = false);
  /// Removes a persistent session from the members of a queue. `filter` is the shared filter as the
  /// session subscribed to it.
  void resign(const inbox::Name& session, std::string_view filter, inbox::Incarnation incarnation,
              Done done);
  void hand_over(inbox::HandOver hand_over,
                 std::function<void(const inbox::OperationResult&)> answered) {
    inbox_.submit(std::move(hand_over), QueueWait{std::move(answered)});
  }
  /// Runs an operator's Declare, Undeclare, Purge or MoveBack. The answer comes once the operation
  /// is in effect on all nodes. A Declare may create a queue only if the tenant's quota allows it.
  /// The caller can bypass the quota by setting `may_found`.
  void manage(const std::string& tenant, const std::string& id, queue::Operation operation,
              Answered answered);

  /// Calls `done` when the change is visible on all nodes.
  void change_route(RouteRequest request, Done done = {});
  /// Adds or removes the route from the queue's topic filter to the queue `id`.
  void change_route(RouteRequest::Kind kind, std::string_view tenant, std::string_view id,
                    queue::Route route, Done done = {});
  /// Updates the route of a queue that was declared or undeclared.
  void reroute(std::string_view tenant, const std::string& id, const queue::Route& route,
               Done done);

  void completed(const QueueWait& wait, const inbox::Completion& completion) {
    wait.answered(completion.result);
  }
  void on_answers(const RouteAnswers& answers);

 private:
  LoopState& loop_;
  InboxCalls& inbox_;
  absl::flat_hash_map<std::uint64_t, Done> routes_;  // callbacks of pending route changes, by token
  // The last token used for a route request. It starts high to avoid the tokens that Subscriptions
  // uses.
  std::uint64_t last_token_ = std::uint64_t{1} << 63;
};

}  // namespace skald::broker
