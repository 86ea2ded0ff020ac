// The bridges of a node: one actor for each, all on one loop.
//
// Used from the main thread only.
#pragma once

#include <caf/actor.hpp>
#include <caf/actor_system.hpp>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "actors/loop/loop.h"
#include "actors/state/core_actors.h"
#include "actors/state/node_state.h"
#include "config/options.h"

namespace skald::actors {

class Bridges {
 public:
  Bridges(caf::actor_system& system, NodeState& node, CoreActors& core)
      : system_(system), node_(node), core_(core) {}

  /// Starts new bridges, stops removed ones, and restarts changed ones; all, if the level has
  /// changed. `acceptor` serves their local connections.
  void set(const config::Options& options, const caf::actor& acceptor);
  std::vector<caf::actor> actors() const;
  /// Stops the loop. Call it after the bridges' actors have ended.
  void close();

 private:
  struct Running {
    config::BridgeOptions options;
    std::uint32_t level = 0;
    caf::actor actor;
  };

  caf::actor_system& system_;
  NodeState& node_;
  CoreActors& core_;
  std::unique_ptr<Loop> loop_;  // created when the first bridge starts
  // Keyed by name. A removed bridge keeps its entry, with an empty `options.name`.
  std::map<std::string, Running> all_;
};

}  // namespace skald::actors
