// Decides what one table of a node's file does to the cluster's definition: a three-way merge of
// the table, its last content, and the definition (docs/internals/set-up.md). Pure.
#pragma once

#include <set>

#include "mqtt/setup/file.h"

namespace skald::setup {

/// The node whose file it is.
struct Author {
  NodeId node;
  bool is_alone = false;       ///< it has no cluster, so its edits always win
  std::set<NodeId> members{};  ///< the files of other nodes are forgotten; empty: not known
};

struct Merged {
  State state;
  Origin origin;
};

/// True if the table is as the node last had it, so that there is nothing to merge.
bool is_merged(const State& table, const Origin& origin, NodeId node);
/// The tables that the node's file last had, and `file` lacks.
std::vector<Id> removed_from(const File& file, const records::Table& table, NodeId node);

/// An edit that conflicts leaves the definition as it is, but is remembered. One that is invalid
/// fails, and so stays an edit. `is_implied`: see File::only_implies(). Like a removed table, an
/// implied one leaves an applied definition as it is.
Result<Merged> merge(const Id& id, const State& table, const State& present, Origin origin,
                     const Author& author, bool is_implied = false);

/// Says in which key the table differs from the definition; empty if in none.
std::string conflict_of(const Id& id, const Definition& table, const State& present);

}  // namespace skald::setup
