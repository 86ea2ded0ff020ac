// Definitions: the tables of a file that belong to the cluster (docs/guides/set-up.md).
//
// Pure. A definition is a map of the keys that do not have their default value. The key table
// (keys.h) and the tenants' settings say which keys there are.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "config/base/result.h"
#include "config/options.h"

namespace skald::config {

struct Key;

/// Each kind depends only on earlier ones.
enum class DefinitionKind : std::uint8_t { tenant, role, queue, stream, sink, bridge, backup };
/// The section of each kind.
inline constexpr std::string_view kDefinitionSections[] = {"tenant", "role",   "queue", "stream",
                                                           "sink",   "bridge", "backup"};

struct DefinitionId {
  DefinitionKind kind = DefinitionKind::tenant;
  std::string tenant{};  ///< only of a queue or stream, whose names each tenant has for itself
  std::string name{};    ///< empty for the backup's schedule

  auto operator<=>(const DefinitionId&) const = default;
  std::string_view section() const { return kDefinitionSections[static_cast<std::size_t>(kind)]; }
  bool holds_messages() const {
    return kind == DefinitionKind::queue || kind == DefinitionKind::stream;
  }
  /// For operators: "sink archive", "queue acme/jobs".
  std::string title() const;
  /// For records: "sink//archive", "queue/acme/jobs".
  std::string path() const;
  static std::optional<DefinitionId> of_path(std::string_view path);
};

/// The strings of a list, or one text. Numbers are decimal.
using DefinitionValue = std::vector<std::string>;
using Definition = std::map<std::string, DefinitionValue, std::less<>>;
using Definitions = std::map<DefinitionId, Definition>;

/// The keys that a definition of this kind can have. Those of a tenant are not in the key table.
const std::vector<const Key*>& keys_of(DefinitionKind kind);
DefinitionValue default_of(const Key& key);
/// The text of a key that is no list; empty if it has its default.
std::string_view text_in(const Definition& definition, std::string_view key);
/// The keys whose values differ.
std::vector<std::string> differing_keys(const Definition& one, const Definition& other);

/// Of two tables with one name, it takes the first.
Definitions definitions_of(Options options);
/// The keys that the definition's table sets to their default values, sorted. `definition` is that
/// of definitions_of().
std::vector<std::string> defaults_given(const Options& options, const DefinitionId& id,
                                        const Definition& definition);
/// Appends the table. Fails for an unknown key, or a value that the key does not allow.
Status add_table(Options& options, const DefinitionId& id, const Definition& definition);
/// Options with only this table. Requires: add_table() accepts it.
Options options_with(const DefinitionId& id, const Definition& definition);
/// Checks the definition by itself, and returns it as definitions_of() would.
Result<Definition> checked(const DefinitionId& id, const Definition& definition);

/// The key's value as TOML, also if it is the default. Like toml_of(), it hides no secret.
std::string value_text(const DefinitionId& id, const Definition& definition, std::string_view key);
std::string toml_of(const Definitions& definitions);

}  // namespace skald::config
