// The admin actor's own part of the answers to operators, taken from tables and snapshots that any
// thread may read.
//
// Runs on the control loop. A call works for a few milliseconds at most.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "actors/state/node_state.h"
#include "mqtt/admin/operations/gathering.h"
#include "mqtt/admin/operations/question.h"

namespace skald::actors {

class OwnParts {
 public:
  explicit OwnParts(NodeState& node) : node_(node) {}

  /// Returns this actor's part of the answer. If another
  /// node asks (`from_peer`), routes are left out, because every node has the same routes.
  admin::Part query(const admin::Question& question, bool from_peer);
  /// Detects stuck actors. Call it once a second.
  void tick(std::uint64_t now_us);

 private:
  struct Progress {
    std::uint64_t handled = 0;
    // When `handled` was first seen at this value with messages waiting.
    std::uint64_t since_us = 0;
  };

  /// Specialised for each question that this class helps to answer (admin::Handler::own).
  template <class Question>
  admin::Part part(const Question& question);

  NodeState& node_;
  std::map<std::uint64_t, Progress> progress_;  // keyed by the number of the actor's ActorStats
};

}  // namespace skald::actors
