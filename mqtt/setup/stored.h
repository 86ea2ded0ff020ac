// How the dist range stores definitions (docs/internals/set-up.md). Pure.
//
// Queues and streams are stored by their own ranges, so only their Origin is here.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "config/definition.h"
#include "mqtt/access/records/command.h"

namespace skald::setup {

using config::Definition;
using config::Definitions;
using Id = config::DefinitionId;
using Kind = config::DefinitionKind;
/// Empty if there is no such definition.
using State = std::optional<Definition>;

using Keys = std::vector<std::string>;

inline constexpr const char* kChangedMeanwhile =
    "another command has changed it meanwhile; try again";

/// A command with more bytes of changes than this is split, between two definitions.
inline constexpr std::size_t kBatchBytes = 64 << 10;

/// A digest of each key with its value, sorted. The key "" says that the definition exists.
using Digests = std::vector<std::pair<std::string, std::uint64_t>>;
Digests digests_of(const State& state);
/// A key that is absent has a digest, too.
std::uint64_t digest_in(const Digests& digests, const std::string& key);
std::vector<std::string> edited_keys(const Digests& before, const Digests& after);

/// The authors and past values of a definition. This record outlasts the definition.
struct Origin {
  static constexpr std::size_t kEditsMax = 128;

  /// The last content of one node's file.
  struct File {
    NodeId node;
    std::uint64_t revision = 0;  ///< the file has followed the edits up to this one
    Digests digests{};           ///< empty: the table was removed
    /// See setup::File::defaults_of(). Unknown until the node has read the table at level 4.
    std::optional<Keys> defaults{};

    void fields(auto& f) {
      f(node.value, revision, digests);
      if (f.since(4)) f(defaults);
    }
  };
  struct Edit {
    std::uint64_t revision = 0;
    std::uint64_t digest = 0;  ///< of the new value

    void fields(auto& f) { f(revision, digest); }
  };

  std::uint64_t revision = 0;  ///< 0: no file and no `apply` has ever had the definition
  std::vector<Edit> edits{};   ///< the newest ones, oldest first
  std::vector<File> files{};
  bool is_applied = false;  ///< a command has given the whole definition, so it needs no file
  std::vector<std::string> former_topics{};  ///< see config::BridgeOptions

  /// Begins a revision in which `keys` get their values from `after`.
  void add_edits(const std::vector<std::string>& keys, const Digests& after);
  bool is_in_a_file() const;
  void fields(auto& f) { f(revision, edits, files, is_applied, former_topics); }
};

Origin origin_in(const records::Table& table, const Id& id);
State find(const records::Table& table, const Id& id);
Definitions all_of(const records::Table& table, Kind kind);
/// All definitions but queues and streams, with the tenants that have no limits.
Definitions all_in(const records::Table& table);

/// Appends the changes that store both, on condition that the table's are still the newest.
void store(const records::Table& table, const Id& id, const State& state, Origin origin,
           records::Changes& changes);
std::size_t bytes_of(const records::Changes& changes);

struct File;
/// The value that a record of a backup gets on a node with this file; empty to
/// leave it out. Appends a line to `notes` if that changes a definition.
std::string restored(std::string_view key, std::string_view value, const File& file,
                     std::vector<std::string>& notes);
inline constexpr const char* kFileWins = ": this node's file replaces the settings of the backup";

}  // namespace skald::setup
