// Users, permissions and limits that hold on this node: those of its configuration, with the limits
// over them that operators have changed while the cluster runs.
//
// Used from the main thread only.
#pragma once

#include <cstdint>
#include <memory>

#include "actors/core_actors.h"
#include "actors/node_state.h"

namespace skald::actors {

class RulesInForce {
 public:
  /// Both outlive it.
  RulesInForce(NodeState& node, CoreActors& core) : node_(node), core_(core) {}

  /// At the start: the loops begin with the same.
  void begin();
  /// After a reload. Returns when they hold everywhere.
  void set(auth::DirectoryRef users, std::shared_ptr<const config::Options> options);
  /// Reads the limits that operators have changed. True: they are news for the loops.
  bool take_limits();
  /// Also puts them in force. Call it a few times a second while the node serves.
  void look();
  /// For loops and an authenticator that were made anew, with the rules of the start. It waits for
  /// nothing.
  void tell();
  NewRules configured() const { return {users_, options_}; }
  const config::Options& options() const { return *options_; }

 private:
  void publish();
  void apply();

  NodeState& node_;
  CoreActors& core_;
  auth::DirectoryRef users_;
  std::shared_ptr<const config::Options> options_;  // as configured
  tenant::Changes changes_;
  std::uint64_t version_ = 0;      // of the records
  bool has_stored_users_ = false;  // as logged
};

}  // namespace skald::actors
