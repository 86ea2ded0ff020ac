// Tracks the open requests to a store's ranges: assigns their ids, forwards them to other nodes,
// and routes each reply back to its origin.
//
// A part of a store (store.h). The requests and replies of one round are collected, and flush()
// sends them together.
//
// This class sets no limit on open requests. They are bounded by the command channels' windows, and
// by Raft's limit on uncommitted bytes, beyond which ranges answer kBusy.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "kv/host/ready.h"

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
    bool is_answered = false;
  };

  /// `last_id` must be at least as high as every request id used before a restart, because replies
  /// to those requests may still arrive.
  explicit Requests(std::uint64_t last_id) : last_id_(last_id) {}

  /// Registers the request and assigns its id. `at` is the node that will handle it, or 0 for this
  /// node. For another node, call pass_on() next.
  void open(wire::Request& request, Origin origin, NodeId at, std::uint64_t now_ms);
  void pass_on(NodeId to, wire::Request request) { to_peers_[to].push_back(std::move(request)); }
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
  void flush(Ready& ready);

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
  std::map<NodeId, std::vector<wire::Request>> to_peers_;
  std::map<NodeId, std::vector<wire::Reply>> for_peers_;
  std::vector<std::pair<Requester, Replies>> for_requesters_;
};

std::uint64_t id_of(const wire::Request& request);

}  // namespace skald::host
