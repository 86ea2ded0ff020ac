// The users, permissions and limits in effect on this node: its configuration, overridden by the
// limits that operators have changed at run time.
//
// Used from the main thread only.
#pragma once

#include <cstdint>
#include <memory>

#include "actors/state/core_actors.h"
#include "actors/state/node_state.h"

namespace skald::actors {

class RulesInForce {
 public:
  /// `node` and `core` must outlive this object.
  RulesInForce(NodeState& node, CoreActors& core) : node_(node), core_(core) {}

  /// Initializes the rules from the startup configuration. The loops start with the same rules.
  void begin();
  /// Applies the rules of a reload. Returns when all loops have confirmed them, or after a timeout.
  void set(auth::DirectoryRef users, std::shared_ptr<const config::Options> options);
  /// Reads the limits that operators have changed. Returns true if the loops need an update.
  bool take_limits();
  /// Reads and applies the limits that operators have changed. Call it a few times a second while
  /// the node serves.
  void look();
  /// Sends the current rules to the loops and the authenticator, without waiting. Call it after
  /// creating those actors, because they start with the rules from the node's startup.
  void tell();
  NewRules configured() const { return {users_, options_}; }
  const config::Options& options() const { return *options_; }

 private:
  void publish();
  void publish_expiry_limits();
  void apply();

  NodeState& node_;
  CoreActors& core_;
  auth::DirectoryRef users_;
  // The options from the configuration, without the operators' changes in changes_.
  std::shared_ptr<const config::Options> options_;
  tenant::Changes changes_;
  std::uint64_t version_ = 0;  // version of the records that were last read
  // The records have had stored users, and we have logged who may connect as a result.
  bool has_stored_users_ = false;
};

}  // namespace skald::actors
