// The admin actor's own part of the answers to operators: what is in tables and snapshots that any
// thread may read.
//
// Called on the control loop; one call takes a few milliseconds at most, and says where to go on.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "actors/admin/gathering.h"
#include "actors/node_state.h"
#include "mqtt/retain/snapshot.h"

namespace skald::actors {

class OwnParts {
 public:
  explicit OwnParts(NodeState& node) : node_(node) {}

  /// `number`: of the question. `from_peer`: another node asks, which knows the routes itself.
  admin::Part look(std::uint64_t number, const admin::Question& question, bool from_peer);
  /// The question is answered.
  void forget(std::uint64_t number) { walks_.erase(number); }
  /// To be called once a second: notices actors that stand still.
  void tick(std::uint64_t now_us);

 private:
  struct Progress {
    std::uint64_t handled = 0;
    std::uint64_t since_us = 0;  // it has handled nothing, though messages wait
  };

  /// Specialised for each question of admin::Handler::own.
  template <class Question>
  admin::Part part(std::uint64_t number, const Question& question);

  NodeState& node_;
  std::map<std::uint64_t, retain::RetainWalk> walks_;  // by question
  std::map<std::uint64_t, Progress> progress_;         // by actor
};

}  // namespace skald::actors
