// Tracks the open requests to a store's ranges: assigns their ids, forwards them to other nodes,
// and routes each reply back to its origin.
//
// A part of a store (store.h). The replies of one round leave together. Requests wait for the
// commit interval, in their order: those for this store's ranges, and those for other nodes.
//
// This class sets no limit on open requests. They are bounded by the command channels' windows, and
// by Raft's limit on uncommitted bytes, beyond which ranges answer kBusy.
#pragma once

#include <cstdint>
#include <flat_map>
#include <functional>
#include <tuple>
#include <utility>
#include <vector>

#include "kv/host/ready.h"
#include "kv/route/commit_interval.h"
#include "kv/route/router.h"

namespace skald::host {

/// Gets the reply to a request, exactly once. A lost reply is reported as kUnknown.
using Done = std::function<void(const range::Reply&)>;

class Requests {
 public:
  /// The sender of a request. The reply goes to `done` if set, else to `peer` if set, else to
  /// `requester`.
  struct Origin {
    Done done{};
    NodeId peer{};
    Requester requester = 0;
    std::uint64_t id = 0;  ///< the request id of the peer or requester
  };
  struct Open {
    std::uint64_t id = 0;
    Origin origin;
    NodeId at;  ///< the node it was forwarded to; 0: handled locally
    std::uint64_t since_ms = 0;
    bool may_be_lost = false;
    bool is_answered = false;
    /// Identifies a command of a channel: its seq, which is 0 for any other request, and so on.
    std::tuple<std::uint64_t, RangeId, std::uint64_t, range::CommandChannelId> command{};
  };

  /// `last_id` must be at least as high as every request id used before a restart, because replies
  /// to those requests may still arrive.
  explicit Requests(std::uint64_t last_id, std::uint64_t interval_us = 0)
      : last_id_(last_id),
        proposing_(interval_us, route::CommitInterval::Stage::leader),
        forwarding_(interval_us, route::CommitInterval::Stage::forwarder) {}

  /// Registers the request and assigns its id. `at` is the node that will handle it, or 0 for this
  /// node.
  void open(wire::Request request, Origin origin, NodeId at, std::uint64_t now_ms);
  /// Finds the open request to `at` of which `request` is a repetition; null if there is none. To
  /// let the repetition have its reply, replace its origin.
  Open* original_of(const wire::Request& request, NodeId at);
  bool has_local() const { return !local_.empty(); }
  /// Moves the requests for this node into the empty `due`, if their turn has come. `wall_us` is
  /// node time.
  void take_local(std::uint64_t wall_us, std::vector<wire::Request>& due);
  /// Delivers a reply; `from` is 0 for a local range. Only the node that was asked can answer.
  /// Returns true if the request was open and originated on the local node.
  bool answer(std::uint64_t id, NodeId from, range::Reply reply);
  /// Gives up on the requests that were forwarded to node `at` at or before `before_ms`, and
  /// answers them with kUnknown. Node 0 means any node.
  void give_up(NodeId at, std::uint64_t before_ms);
  /// Call it for requests that could not be sent. It answers them with kUnknown. Replies to local
  /// senders (Requester) go into `ready` at once.
  void not_sent(NodeId to, const std::vector<wire::Request>& requests, Ready& ready);
  /// Drops all requests when the ranges are gone. Callbacks (Done) get kUnknown. Command channels
  /// and other nodes get no reply; they will retry.
  void drop_all();
  /// Sends the replies, and the requests for other nodes if their turn has come. Asks for another
  /// round if requests are left.
  void flush(Ready& ready, std::uint64_t wall_us);
  /// How long further requests would only wait here. The first one in a second for the other kind
  /// of leader, local or remote, may then wait as long.
  route::CommitInterval::Gathering gathering(std::uint64_t wall_us) const;

  /// True if there are open requests, and none of them was promised a sync.
  bool may_all_be_lost() const { return unpromised_ > 0 && unpromised_ == size(); }
  std::size_t size() const { return open_.size() - answered_; }
  /// The tracked requests, oldest first. Some may already be answered.
  const std::vector<Open>& all() const { return open_; }

 private:
  void flush_requesters(Ready& ready);

  std::uint64_t last_id_;
  // Sorted by id. Answered requests are erased in one go, once they make up more than half of the
  // vector.
  std::vector<Open> open_;
  std::size_t answered_ = 0;
  std::size_t unpromised_ = 0;        // the open requests that may be lost
  route::CommitInterval proposing_;   // for local_
  route::CommitInterval forwarding_;  // for to_peers_
  std::vector<wire::Request> local_;
  std::uint64_t local_due_us_ = 0;  // as of the last take_local()
  std::flat_map<NodeId, std::vector<wire::Request>> to_peers_;
  std::flat_map<NodeId, std::vector<wire::Reply>> for_peers_;
  std::vector<std::pair<Requester, Replies>> for_requesters_;
};

/// The bytes that a loop's requests add to the store's batch (CommitInterval::kFullBytes).
std::size_t weight(const std::vector<route::Router::Request>& requests);
std::uint64_t id_of(const wire::Request& request);

}  // namespace skald::host
