// Collects the answer to an operator's question from the actors and nodes that each know a part of
// it.
//
// A pure value, owned by the admin actor. It decides which actors to ask, merges their parts, and
// returns the answer when all have replied or kGatherUs has passed. The answer names the nodes that
// did not reply. An actor with much to scan replies in pieces, and each Part says where to resume.
// So no actor works on a question for long or keeps state for it.
//
// Memory use is bounded, because the admin actor limits the number of open questions, and a part
// has at most kRowsMax rows.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "mqtt/operations/admin/operations/question.h"

namespace skald::admin {

/// The partial answer of one loop, store or admin actor.
struct Part {
  Answer answer;
  std::string resume;  ///< position at which to ask for the next part; empty if this is the last
};

class Gatherings {
 public:
  struct Ready {
    struct PartRequest {
      std::uint64_t question = 0;  ///< the question's number
      std::size_t actor = 0;       ///< index among the `actors` passed to begin()
      std::string resume;
    };
    std::vector<PartRequest> part_requests;
    /// The finished answers, each with the number of its question.
    std::vector<std::pair<std::uint64_t, Answer>> answers;

    bool empty() const { return part_requests.empty() && answers.empty(); }
  };

  explicit Gatherings(NodeId self) : self_(self) {}

  /// Starts collecting an answer. `actors` is the number of local actors to ask, and `nodes` are
  /// the other nodes to wait for. `number` identifies the question in later calls. The caller must
  /// send the question to `nodes` itself. `is_part` is set if another node has asked.
  void begin(std::uint64_t number, const Question& question, std::size_t actors,
             std::set<NodeId> nodes, std::uint64_t now_us, bool is_part = false);
  void heard(std::uint64_t number, std::size_t actor, Part part);
  void heard(std::uint64_t number, NodeId node, Answer part);
  /// Stops waiting for a node whose connection broke.
  void lost(NodeId node);
  void tick(std::uint64_t now_us);
  /// Returns the open question with this number, or null if it is already answered.
  const Question* find(std::uint64_t number) const;

  Ready take_ready() { return std::exchange(ready_, {}); }
  std::size_t size() const { return open_.size(); }

 private:
  struct Gathering {
    Question question;
    Answer answer;
    std::set<std::size_t> actors;  // actors that have not finished
    std::set<NodeId> nodes;        // nodes that have not finished
    std::vector<NodeId> silent;    // nodes that refused the question, or whose connection broke
    std::uint64_t since_us = 0;
    bool is_part = false;
  };
  using Open = std::map<std::uint64_t, Gathering>;

  void maybe_finish(Open::iterator one);
  void finish(Open::iterator one);

  const NodeId self_;
  Open open_;
  Ready ready_;
};

}  // namespace skald::admin
