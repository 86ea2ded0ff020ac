// The edits of a node's files, as the same steps that a command has. Pure.
#pragma once

#include "mqtt/setup/merge.h"
#include "mqtt/setup/plan.h"

namespace skald::setup {

struct Edits {
  std::vector<Step> steps{};
  std::vector<std::string> own{};  ///< see own_edits()
};

/// The tables that the author has to merge, with their content in `file`.
std::map<Id, State> edited_in(const File& file, const records::Table& table, const Author& author);

/// A file deletes no tenant: without its table, the tenant gets the default limits.
Step step_of(const Id& id, const State& present, const Merged& merged);

/// The steps that merging the file would take. `declared` has the cluster's queues and streams.
/// Appends a note for each edit that would have no effect.
std::vector<Step> steps_of(const File& file, const records::Table& table, const Author& author,
                           const Definitions& declared, std::vector<std::string>& notes);

/// The lines of config::own_changes(), and those for the new secrets and paths of definitions,
/// which stay on the node, too.
std::vector<std::string> own_edits(const File& before, const File& after);

}  // namespace skald::setup
