// A node's only path for changing routes in the dist range, used by its loops, sessions and groups.
//
// dispatch::NodeRoutes merges this node's transient subscribers into one route per filter. Routes
// to group members and inboxes are forwarded unchanged. All changes are sent in order on one
// command channel. While several commands are in flight, further changes are batched for the next.
//
// This class does no I/O. After each input, its owner (actors/broker/route_keeper_actor.h) calls
// take_ready() until the result is empty, and processes each result's fields in order.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <utility>
#include <vector>

#include "kv/range/descriptor.h"
#include "kv/route/router.h"
#include "mqtt/broker/dispatch/node_routes.h"
#include "mqtt/broker/interface/messages.h"
#include "mqtt/state/dist/types.h"

namespace skald::broker {

class RouteKeeper {
 public:
  struct Ready {
    std::vector<dispatch::NodeRoutes::Answer> answers;  // to the loops that asked
    Requests dist;                                      // to the dist range
    std::vector<IntentsDone> done;                      // to the inbox store

    bool empty() const { return answers.empty() && dist.empty() && done.empty(); }
  };

  RouteKeeper(LivenessEpoch epoch, const std::vector<range::Descriptor>& dist_ranges);

  void on_route_requests(const RouteRequests& route_requests);
  /// Removes the routes of a session that has ended, after any changes that were requested earlier.
  void on_ended(RangeId range, const inbox::RemoveRoutes& remove);
  void on_replies(const Replies& replies);
  /// Retries commands that have failed or timed out. `now_us` comes from a monotonic clock.
  void tick(std::uint64_t now_us);
  Ready take_ready();

  std::size_t filters() const { return core_.filters(); }

 private:
  /// The requester to notify when a route to an inbox or group member has been changed. It is
  /// either a loop or an inbox range. `token` is 0 if no loop waits.
  struct Waiter {
    std::uint16_t loop = 0;
    std::uint64_t token = 0;
    RangeId intent_range{};
    std::uint64_t intent = 0;
  };
  /// One Waiter for each change in a command.
  using Passed = std::vector<Waiter>;

  std::uint64_t propose(const dist::ChangeRoutes& changes);
  void propose_passed();
  void pass_through(std::uint16_t loop, const RouteRequest& request);
  void on_core_result(std::uint64_t batch, const route::Router::Result& result);
  void on_passed_result(const Passed& passed, const route::Router::Result& result);
  void on_result(const route::Router::Result& result);

  dispatch::NodeRoutes core_;
  route::Router router_;
  dist::ChangeRoutes changes_;  // changes gathered for the next command
  Passed passed_;               // the requester of each change in changes_
  // The requesters that wait for each command in flight, by the router's operation id.
  absl::flat_hash_map<std::uint64_t, Passed> sent_;
  // Maps the router's operation id to the id of the batch that core_ proposed.
  absl::flat_hash_map<std::uint64_t, std::uint64_t> batches_;
  std::uint64_t last_op_ = 0;
  range::Senders senders_ = 0;  // of the latest requests, until a command has carried them
  Ready ready_;
};

}  // namespace skald::broker
