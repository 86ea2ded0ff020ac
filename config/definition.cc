#include "config/definition.h"

#include <algorithm>
#include <array>
#include <cstdlib>

#include "config/accounts.h"
#include "config/backup.h"
#include "config/base/units.h"
#include "config/bridges.h"
#include "config/keys.h"
#include "config/load.h"
#include "config/sinks.h"
#include "config/streams.h"

namespace skald::config {
namespace {

constexpr std::size_t kDefinitionKinds = std::size(kDefinitionSections);
constexpr std::string_view kDefaultTenantName = "default";

bool is_key_of(const DefinitionId& id, const Key& key) {
  if (key.section != id.section() || key.name == "name") return false;
  if (id.kind == DefinitionKind::backup)
    return key.name != "directory" && !key.name.starts_with("command");
  return key.name != "tenant" || !id.holds_messages();
}

DefinitionValue value_in(const Key& key, Options& options, std::size_t index) {
  const auto read = [&key]<class T>(const T& field) -> DefinitionValue {
    if constexpr (std::is_same_v<T, ChoiceField>) {
      return {std::string(key.choices[*field.value])};
    } else if constexpr (std::is_same_v<T, bool*>) {
      return {*field ? "true" : "false"};
    } else if constexpr (std::is_arithmetic_v<std::remove_pointer_t<T>>) {
      return {std::to_string(*field)};
    } else {
      return DefinitionValue{*field};
    }
  };
  return std::visit(read, key.field(options, index));
}

Definition definition_of(const TenantSettings& settings) {
  Definition made;
  const TenantSettings plain(settings.profile());
  if (plain.profile() != TenantProfile::home)
    made["profile"] = {std::string(kTenantProfiles[static_cast<std::size_t>(plain.profile())])};
  for (std::size_t i = 0; i < kTenantKeys; ++i) {
    const auto key = static_cast<TenantKey>(i);
    if (settings.get(key) != plain.get(key))
      made[std::string(tenant_rows()[i].name)] = {std::to_string(settings.get(key))};
  }
  return made;
}

TenantSettings settings_in(const Definition& definition) {
  const auto* profile = std::ranges::find(kTenantProfiles, text_in(definition, "profile"));
  TenantSettings settings(profile == std::end(kTenantProfiles)
                              ? TenantProfile::home
                              : static_cast<TenantProfile>(profile - kTenantProfiles));
  for (std::size_t i = 0; i < kTenantKeys && !definition.empty(); ++i) {
    const std::string text(text_in(definition, tenant_rows()[i].name));
    if (!text.empty()) settings.set(static_cast<TenantKey>(i), std::atoll(text.c_str()));
  }
  return settings;
}

std::optional<QueueFault> fault_alone(DefinitionKind kind, const Options& alone) {
  if (kind == DefinitionKind::queue) return fault_of(alone.queues.front());
  if (kind == DefinitionKind::stream) return fault_of(alone.streams.front());
  if (kind == DefinitionKind::sink) return fault_of_sink(alone, 0);
  if (const auto faults = faults_of_bridges(alone); !faults.empty())
    return QueueFault{faults.front().key, faults.front().what};
  if (second_of_day(alone.backup.at)) return std::nullopt;
  return QueueFault{"at", "must be a time of day, such as \"02:30\""};
}

}  // namespace

std::string DefinitionId::title() const {
  if (kind == DefinitionKind::backup) return std::string(section());
  const bool shows_tenant = holds_messages() && tenant != kDefaultTenantName;
  return escaped(std::string(section()) + " " + (shows_tenant ? tenant + "/" : "") + name);
}

std::string DefinitionId::path() const {
  return std::string(section()) + "/" + tenant + "/" + name;
}

std::optional<DefinitionId> DefinitionId::of_path(std::string_view path) {
  const std::size_t first = path.find('/'), second = path.find('/', first + 1);
  const auto* section = std::ranges::find(kDefinitionSections, path.substr(0, first));
  if (second == path.npos || section == std::end(kDefinitionSections)) return std::nullopt;
  return DefinitionId{static_cast<DefinitionKind>(section - kDefinitionSections),
                      std::string(path.substr(first + 1, second - first - 1)),
                      std::string(path.substr(second + 1))};
}

const std::vector<const Key*>& keys_of(DefinitionKind kind) {
  static const auto kAll = [] {
    std::array<std::vector<const Key*>, kDefinitionKinds> all;
    for (std::size_t i = 0; i < all.size(); ++i) {
      for (const Key& key : keys()) {
        if (is_key_of({static_cast<DefinitionKind>(i)}, key)) all[i].push_back(&key);
      }
    }
    return all;
  }();
  return kAll[static_cast<std::size_t>(kind)];
}

DefinitionValue default_of(const Key& key) {
  Options defaults;
  return value_in(key, defaults, 0);
}

std::string_view text_in(const Definition& definition, std::string_view key) {
  const auto found = definition.find(key);
  if (found == definition.end() || found->second.empty()) return {};
  return found->second.front();
}

std::vector<std::string> differing_keys(const Definition& one, const Definition& other) {
  Definition differing;
  std::ranges::set_symmetric_difference(one, other, std::inserter(differing, differing.end()));
  std::vector<std::string> all;
  for (const auto& [key, value] : differing) all.push_back(key);
  return all;
}

Definitions definitions_of(Options options) {
  Definitions all;
  for (const TenantOptions& one : options.tenants)
    all[{DefinitionKind::tenant, {}, one.name}] = definition_of(one.settings);
  Options defaults;
  const auto add = [&](const DefinitionId& id, std::size_t index) {
    Definition made;
    for (const Key* key : keys_of(id.kind)) {
      DefinitionValue value = value_in(*key, options, index);
      if (value != value_in(*key, defaults, 0)) made.emplace(key->name, std::move(value));
    }
    if (text_in(made, "tenant") == kDefaultTenantName) made.erase("tenant");
    if (id.kind == DefinitionKind::queue && text_in(made, "filter") == filter_of({{}, {}, id.name}))
      made.erase("filter");
    all.emplace(id, std::move(made));
  };
  const auto add_each = [&add](DefinitionKind kind, const auto& tables) {
    for (std::size_t i = 0; i < tables.size(); ++i) {
      DefinitionId id{kind, {}, tables[i].name};
      if constexpr (requires { tenant_of(tables[i]); }) id.tenant = tenant_of(tables[i]);
      add(id, i);
    }
  };
  add_each(DefinitionKind::role, options.roles);
  add_each(DefinitionKind::queue, options.queues);
  add_each(DefinitionKind::stream, options.streams);
  add_each(DefinitionKind::sink, options.sinks);
  add_each(DefinitionKind::bridge, options.bridges);
  if (options.backup != defaults.backup) add({DefinitionKind::backup}, 0);
  return all;
}

std::vector<std::string> defaults_given(const Options& options, const DefinitionId& id,
                                        const Definition& definition) {
  const auto found = options.given_keys.of.find(id.path());
  if (found == options.given_keys.of.end()) return {};
  std::vector<std::string> all = found->second;
  std::erase_if(all, [&definition](const std::string& key) { return definition.contains(key); });
  std::ranges::sort(all);
  return all;
}

Status add_table(Options& options, const DefinitionId& id, const Definition& definition) {
  if (id.kind == DefinitionKind::tenant) {
    options.tenants.push_back({id.name, settings_in(definition)});
    return {};
  }
  const std::size_t index = count_of(options, id.section());
  Definition whole = definition;
  if (id.kind != DefinitionKind::backup) whole["name"] = {id.name};
  if (id.holds_messages()) whole["tenant"] = {id.tenant};
  Status all;
  for (const auto& [name, value] : whole) {
    const Key* const key = find_key(id.section(), name);
    if (key == nullptr) {
      all = Error{id.title() + ": unknown key " + escaped(name)};
    } else if (!set_field(*key, key->field(options, index), value)) {
      all =
          Error{id.title() + ": " + name + ": must be " + allowed(*key) + hint_of_units(key->unit)};
    }
  }
  return all;
}

Options options_with(const DefinitionId& id, const Definition& definition) {
  Options alone;
  std::ignore = add_table(alone, id, definition);
  return alone;
}

Result<Definition> checked(const DefinitionId& id, const Definition& definition) {
  Options alone;
  SKALD_RETURN_IF_ERROR(add_table(alone, id, definition));
  if (const auto fault = fault_alone(id.kind, alone))
    return Error{id.title() + ": " + std::string(fault->key) + ": " + escaped(fault->what)};
  return std::move(definitions_of(std::move(alone))[id]);
}

std::string value_text(const DefinitionId& id, const Definition& definition,
                       std::string_view name) {
  if (id.kind == DefinitionKind::tenant) {
    const TenantSettings settings = settings_in(definition);
    const auto row = std::ranges::find(tenant_rows(), name, &TenantRow::name);
    if (row == tenant_rows().end())
      return quoted(kTenantProfiles[static_cast<std::size_t>(settings.profile())]);
    return row->text_of(settings.get(static_cast<TenantKey>(row - tenant_rows().begin())));
  }
  Key key = *find_key(id.section(), name);
  key.secret = Secret::no;
  return value_text(key, options_with(id, definition), 0);
}

std::string toml_of(const Definitions& definitions) {
  std::string out;
  for (const auto& [id, definition] : definitions) {
    std::vector<std::string_view> names;
    if (!out.empty()) out += '\n';
    if (id.kind == DefinitionKind::tenant) {
      const bool is_bare = !id.name.contains('.');
      out += "[tenant." + (is_bare ? id.name : config::quoted(id.name)) + "]\n";
      for (const auto& [key, value] : definition) names.push_back(key);
    } else {
      out += title_of(id.section()) + "\n";
      if (id.kind != DefinitionKind::backup) names.emplace_back("name");
      if (id.holds_messages() && id.tenant != kDefaultTenantName) names.emplace_back("tenant");
    }
    for (const Key* key : keys_of(id.kind)) {
      // A `[backup]` without a key would define nothing.
      if (definition.contains(key->name) || key->name == "interval_s") names.push_back(key->name);
    }
    for (const std::string_view key : names)
      out.append(key).append(" = ").append(value_text(id, definition, key)).append("\n");
  }
  return out;
}

}  // namespace skald::config
