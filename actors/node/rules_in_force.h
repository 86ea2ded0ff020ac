// Runs setup::RulesInForce, and passes its rules on to the actors.
//
// Used from the main thread only.
#pragma once

#include <cstdint>
#include <memory>

#include "actors/messages/rules.h"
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
  void set(auth::DirectoryRef users, config::Options options);
  /// Waits until the cluster has the edits of the last set(). Returns a line for each that it has
  /// not taken.
  std::string await_edits();
  /// Waits until the sinks have their queues, so that a publish right after a reload reaches new
  /// ones.
  void await_queues_of_sinks();
  /// Reads the records. Returns true if the loops need an update.
  bool take_records();
  /// Reads and applies the records. Call it a few times a second while the node serves. Returns
  /// true if options() may have changed.
  bool look();
  std::uint64_t revision() const { return in_force_.revision(); }
  /// Sends the current rules to the loops and the authenticator, without waiting. Call it after
  /// creating those actors, because they start with the rules from the node's startup.
  void tell();
  NewRules configured() const { return {rules().users, rules().options}; }
  const config::Options& file() const { return rules().file->options; }
  const config::Options& options() const { return *rules().options; }

 private:
  const setup::Rules& rules() const { return *in_force_.rules(); }
  void set_files(auth::DirectoryRef users, config::Options options);
  void log_conflicts();
  void publish_expiry_limits();
  void apply();

  NodeState& node_;
  CoreActors& core_;
  setup::RulesInForce in_force_;
  std::vector<setup::FileOutcome::Conflict> logged_;
  // The records have had stored users, and we have logged who may connect as a result.
  bool has_stored_users_ = false;
};

}  // namespace skald::actors
