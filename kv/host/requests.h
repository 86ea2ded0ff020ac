// The requests to the ranges of a store that are not answered yet: it gives them their ids, passes
// them on to other nodes, and takes each reply back to its origin.
//
// A part of a store (store.h). Requests and replies of a round leave together, with flush().
//
// Bounds: the command channels' windows, and Raft's limit of uncommitted bytes (then ranges answer
// kBusy).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "kv/host/ready.h"

namespace skald::host {

/// Gets the reply to a request, exactly once; kUnknown if that was lost.
using Done = std::function<void(const range::Reply&)>;

class Requests {
 public:
  /// The reply goes to `done` if it is set, otherwise to `peer` if that is, otherwise to `asker`.
  struct Origin {
    Done done{};
    NodeId peer{};
    Asker asker = 0;
    std::uint64_t id = 0;  ///< the peer's or the asker's own
  };
  struct Open {
    std::uint64_t id = 0;
    Origin origin;
    NodeId at;  ///< passed on to this node; 0: asked here
    std::uint64_t since_ms = 0;
    bool is_answered = false;
  };

  /// `last_id`: not below any id of an earlier start, whose replies may still come.
  explicit Requests(std::uint64_t last_id) : last_id_(last_id) {}

  /// Gives the request its id. Unless `at` is 0, the caller then hands it to pass_on().
  void open(wire::Request& request, Origin origin, NodeId at, std::uint64_t now_ms);
  void pass_on(NodeId to, wire::Request request) { to_peers_[to].push_back(std::move(request)); }
  /// `from`: 0 for a range of this store. Only the node that was asked can answer. True: the
  /// request was open, and came from this node.
  bool answer(std::uint64_t id, NodeId from, range::Reply reply);
  /// Answers with kUnknown what was passed on to `at` (0: to any node) up to `before_ms`.
  void give_up(NodeId at, std::uint64_t before_ms);
  /// The same for requests that could not leave; their askers' replies go to `ready` at once.
  void not_sent(NodeId to, const std::vector<wire::Request>& requests, Ready& ready);
  /// The ranges are gone. Command channels and other nodes get no reply: they ask again.
  void drop_all();
  void flush(Ready& ready);

  std::size_t size() const { return open_.size() - answered_; }
  /// Oldest first; some may be answered.
  const std::vector<Open>& all() const { return open_; }

 private:
  void flush_askers(Ready& ready);

  std::uint64_t last_id_;
  std::vector<Open> open_;  // by id; those that are answered go when they are the majority
  std::size_t answered_ = 0;
  std::map<NodeId, std::vector<wire::Request>> to_peers_;
  std::map<NodeId, std::vector<wire::Reply>> for_peers_;
  std::vector<std::pair<Asker, Replies>> for_askers_;
};

std::uint64_t id_of(const wire::Request& request);

}  // namespace skald::host
