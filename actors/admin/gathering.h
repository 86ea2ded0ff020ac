// Questions on their way through the actors and nodes that know a part of the answer.
//
// A pure value, owned by the admin actor. It says whom to ask, puts the parts together, and gives
// the answer out when all have answered or kGatherUs is over; the nodes that have not are named
// in the answer. An actor with much to look through answers in pieces: its Part says where to go
// on, so no actor works on a question for long, and none remembers one.
//
// Bounds: the admin actor limits how many questions are open; a part has kRowsMax rows.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "actors/admin/questions.h"

namespace skald::admin {

/// The share of one loop, store or admin actor in an answer.
struct Part {
  Answer answer;
  std::string resume;  ///< not empty: there is more; ask again with this
};

class Gatherings {
 public:
  struct Ready {
    struct PartRequest {
      std::uint64_t question = 0;  ///< its number
      std::size_t actor = 0;       ///< a number below `actors` of begin()
      std::string resume;
    };
    std::vector<PartRequest> part_requests;
    std::vector<std::pair<std::uint64_t, Answer>> answers;  ///< by number of the question

    bool empty() const { return part_requests.empty() && answers.empty(); }
  };

  explicit Gatherings(NodeId self) : self_(self) {}

  /// `number`: the asker's. The shell asks `nodes` itself.
  void begin(std::uint64_t number, const Question& question, std::size_t actors,
             std::set<NodeId> nodes, std::uint64_t now_us);
  void heard(std::uint64_t number, std::size_t actor, Part part);
  void heard(std::uint64_t number, NodeId node, Answer part);
  /// The connection to the node broke: nobody waits for it any more.
  void lost(NodeId node);
  void tick(std::uint64_t now_us);
  /// Null: answered already.
  const Question* find(std::uint64_t number) const;

  Ready take_ready() { return std::exchange(ready_, {}); }
  std::size_t size() const { return open_.size(); }

 private:
  struct Gathering {
    Question question;
    Answer answer;
    std::set<std::size_t> actors;  // that have not finished
    std::set<NodeId> nodes;        // likewise
    std::vector<NodeId> silent;    // lost since they were asked
    std::uint64_t since_us = 0;
  };
  using Open = std::map<std::uint64_t, Gathering>;

  void maybe_finish(Open::iterator one);
  void finish(Open::iterator one);

  const NodeId self_;
  Open open_;
  Ready ready_;
};

}  // namespace skald::admin
