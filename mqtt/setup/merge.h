// Decides what one table of a node's file does to the cluster's definition: a three-way merge of
// the table, its last content, and the definition (docs/internals/set-up.md). Pure.
#pragma once

#include <set>

#include "config/base/release.h"
#include "mqtt/setup/file.h"

namespace skald::setup {

/// The node whose file it is.
struct Author {
  NodeId node;
  bool is_alone = false;               ///< it has no cluster, so its edits always win
  std::set<NodeId> members{};          ///< the files of other nodes are forgotten; empty: not known
  std::uint32_t level = kOldestLevel;  ///< of the cluster; see Feature::file_defaults
};

bool is_former_member(NodeId node, const Author& author);

struct Merged {
  State state;
  Origin origin;
  bool has_edit = false;  ///< false if the merge only records which keys have their defaults
};

/// True if the table is as the node last had it, so that there is nothing to merge. Here and
/// below, `defaults` is File::defaults_of().
bool is_merged(const State& table, const Origin& origin, const Author& author,
               const Keys& defaults = {});
/// The tables that the node's file last had, and `file` lacks.
std::vector<Id> removed_from(const File& file, const records::Table& table, NodeId node);
/// The tables whose removal the author has merged, while the file of a node still had them that is
/// no member any more. Merge their removal again.
std::vector<Id> left_to_former_members(const File& file, const records::Table& table,
                                       const Author& author);

/// An edit that conflicts leaves the definition as it is, but is remembered. One that is invalid
/// fails, and so stays an edit. `is_implied`: see File::only_implies(). Like a removed table, an
/// implied one leaves an applied definition as it is.
Result<Merged> merge(const Id& id, const State& table, const State& present, Origin origin,
                     const Author& author, bool is_implied = false, const Keys& defaults = {});

/// Says in which key the table differs from the definition; empty if in none.
std::string conflict_of(const Id& id, const Definition& table, const State& present,
                        const Keys& defaults);

}  // namespace skald::setup
