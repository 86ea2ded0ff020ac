// The part of a node's files that the cluster records. Pure, and constant once made.
#pragma once

#include <memory>

#include "mqtt/access/auth/directory.h"
#include "mqtt/setup/stored.h"

namespace skald::setup {

struct File {
  /// `options` must have the values of its `[[secret]]` tables.
  File(config::Options options, const auth::Directory& users);

  /// The table as the file has it, with its secrets and paths.
  State own(const Id& id) const;
  /// The keys that the table sets to their default values, which its definition therefore lacks.
  Keys defaults_of(const Id& id) const;
  /// True if the file needs the definition to exist, but says nothing about its keys: it has users
  /// of a tenant without a table, or a backup directory without a schedule.
  bool only_implies(const Id& id) const;

  config::Options options;
  Definitions tables;
  /// The tables as the cluster stores them, and the tenants of the files' users. An edge node has
  /// none.
  Definitions definitions;
};
using FileRef = std::shared_ptr<const File>;

/// Like config::checked(), but also checks SQL, rules and names.
Result<Definition> valid(const Id& id, const Definition& definition);
/// Checks the `[[role]]` tables.
Status check_roles(const config::Options& options);
/// Fails if a cluster of this level cannot have the definition yet.
Status check_level(const Id& id, Definition definition, std::uint32_t level);

/// `wanted`, with the keys that it leaves to the cluster.
Definition completed(const Id& id, Definition wanted, const State& present);
/// Fails if a key differs that cannot be changed.
Status check_fixed_keys(const Id& id, const Definition& before, const Definition& after);

/// How far a file is in effect.
struct FileOutcome {
  struct Conflict {
    std::string title;    ///< of the definition
    std::string detail;   ///< names the key
    bool is_new = false;  ///< the last edit of the file has not taken effect

    bool operator==(const Conflict&) const = default;
  };

  FileRef file;
  std::vector<Conflict> conflicts{};
};

}  // namespace skald::setup
