#include "mqtt/setup/file.h"

#include <absl/strings/str_join.h>

#include "config/base/release.h"
#include "config/base/text.h"
#include "config/keys.h"
#include "mqtt/access/auth/account_editor.h"
#include "mqtt/access/auth/role.h"
#include "mqtt/connectors/sink/shaper.h"
#include "mqtt/setup/secrets.h"

namespace skald::setup {
namespace {

/// A role's record keeps no blanks around its rules.
Definition with_trimmed_rules(Definition definition) {
  if (const auto rules = definition.find("rules"); rules != definition.end()) {
    for (std::string& rule : rules->second) rule = std::string(trimmed(rule));
    std::erase(rules->second, "");
  }
  return definition;
}

}  // namespace

File::File(config::Options all, const auth::Directory& users)
    : options(std::move(all)), tables(config::definitions_of(options)) {
  if (options.node.role == config::NodeRole::edge) return;
  for (const auto& [id, table] : tables) definitions[id] = with_trimmed_rules(concealed(id, table));
  if (options.backup.directory.empty()) definitions.erase({Kind::backup});
  for (const std::string& tenant : users.tenants_of_files()) {
    if (tenant != auth::kDefaultTenant) definitions[{Kind::tenant, {}, tenant}];
  }
}

State File::own(const Id& id) const {
  const auto found = tables.find(id);
  return found == tables.end() ? State() : found->second;
}

Keys File::defaults_of(const Id& id) const {
  const auto found = definitions.find(id);
  return found == definitions.end() ? Keys() : config::defaults_given(options, id, found->second);
}

bool File::only_implies(const Id& id) const {
  if (!definitions.contains(id)) return false;
  return id.kind == Kind::backup ? options.backup.schedule.text.empty() : !tables.contains(id);
}

Result<Definition> valid(const Id& id, const Definition& definition) {
  Result<Definition> plain = config::checked(id, with_trimmed_rules(definition));
  if (!plain) return plain;
  Status sound;
  if (id.kind == Kind::role)
    sound = auth::check_role(id.name, absl::StrJoin((*plain)["rules"], "\n"));
  if (id.kind == Kind::sink) {
    const auto shaper = sink::Shaper::make(config::options_with(id, *plain).sinks.front());
    if (!shaper) sound = Error{"select: " + shaper.error().message};
  }
  return sound ? plain : Error{id.title() + ": " + config::escaped(sound.error().message)};
}

Status check_level(const Id& id, Definition definition, std::uint32_t level) {
  if (id.kind == Kind::bridge && !allows(level, Feature::bridge_psk) &&
      definition.contains("psk_identity"))
    return Error{id.title() + ": " + rule_of(Feature::bridge_psk).refusal};
  if (id.kind != Kind::role) return {};
  const Status known = auth::check_level_of_role(absl::StrJoin(definition["rules"], "\n"), level);
  return known ? known : Error{id.title() + ": " + known.error().message};
}

Status check_roles(const config::Options& options) {
  for (const config::RoleOptions& role : options.roles) {
    const auto sound = valid({Kind::role, {}, role.name}, {{"rules", role.rules}});
    if (!sound) return Error{role.place.text + ": " + sound.error().message};
    if (std::ranges::count(options.roles, role.name, &config::RoleOptions::name) > 1 ||
        role.name == auth::kRoleAll)
      return Error{role.place.text + ": [[role]] name: another role has this name"};
  }
  return {};
}

Definition completed(const Id& id, Definition wanted, const State& present) {
  if (id.kind == Kind::stream && present && present->contains("key_levels"))
    wanted.insert(*present->find("key_levels"));
  return wanted;
}

Status check_fixed_keys(const Id& id, const Definition& before, const Definition& after) {
  for (const std::string& key : config::differing_keys(before, after)) {
    const bool is_fixed = key == "partitions" || key == "key_levels" ||
                          (key == "tenant" && id.kind == Kind::sink) ||
                          (key == "filter" && before.contains(key) != after.contains(key));
    if (!is_fixed) continue;
    return Error{id.title() + ": " + key + " cannot be changed from " +
                 config::value_text(id, before, key) + " to " + config::value_text(id, after, key) +
                 "; add a " + std::string(id.section()) + " with another name"};
  }
  return {};
}

}  // namespace skald::setup
