// The users, limits, sinks and bridges in effect on this node: its files, the cluster's
// definitions, and the limits that operators have changed at run time.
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
  std::uint64_t revision() const { return revision_; }
  /// Sends the current rules to the loops and the authenticator, without waiting. Call it after
  /// creating those actors, because they start with the rules from the node's startup.
  void tell();
  NewRules configured() const { return {users_, options_}; }
  const config::Options& file() const { return file_->options; }
  const config::Options& options() const { return *options_; }

 private:
  bool publish(bool has_new_file);
  void log_conflicts();
  void publish_expiry_limits();
  void apply();

  NodeState& node_;
  CoreActors& core_;
  auth::DirectoryRef users_;
  setup::FileRef file_;
  std::vector<setup::FileOutcome::Conflict> logged_;
  // The options in force, without the operators' changes in changes_.
  std::shared_ptr<const config::Options> options_;
  tenant::Changes changes_;
  std::uint64_t revision_ = 0;  // of the records that were last read
  // The records have had stored users, and we have logged who may connect as a result.
  bool has_stored_users_ = false;
};

}  // namespace skald::actors
