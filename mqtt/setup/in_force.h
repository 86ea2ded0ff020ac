// The options that a node obeys, and the choice of the node that runs a sink or bridge. Pure.
#pragma once

#include "mqtt/setup/merge.h"

namespace skald::setup {

/// The file's options, with the cluster's tenants, sinks, bridges and schedule in place of its own.
/// The file's edits count even before they are stored, so that a start never goes by old limits.
config::Options in_force(const File& file, const records::Table& table, const Author& author);

/// The sinks, bridges and schedule that are not paused, but that this node cannot run, and why.
std::map<Id, std::string> lacking_in(const config::Options& options);

/// The lacks of all core nodes that serve, which they gossip.
struct Runners {
  static constexpr std::string_view kGossipKey = "lacks";
  static std::string entry_of(const config::Options& options);

  /// `leader`, unless it lacks a secret that another node has. A bridge collects even without it.
  NodeId runner_of(const Id& id, NodeId leader) const;
  NodeId first_able(const Id& id) const;

  std::map<NodeId, std::string> entries;
};

}  // namespace skald::setup
