#include "mqtt/operations/admin/operations/set_up.h"

#include <algorithm>

#include "config/keys.h"
#include "config/limits.h"
#include "config/sinks.h"
#include "config/toml_scan.h"
#include "mqtt/operations/admin/operations/catalog.h"

namespace skald::admin {
namespace {

/// The key's option on the command line, such as "--max-bytes".
std::string_view flag_of(const config::Key& key) {
  static const std::vector<std::string> kFlags = [] {
    std::vector<std::string> all;
    for (const config::Key& one : config::keys())
      std::ranges::replace(all.emplace_back("--").append(one.name), '_', '-');
    return all;
  }();
  return kFlags[&key - config::keys().data()];
}

/// Only a node's file can have such a key.
bool names_path(const config::Key& key) {
  return key.name.ends_with("_file") || key.name.ends_with("_dir");
}

/// Only a new stream can get such a key.
bool is_fixed(const config::Key& key) {
  return key.name == "partitions" || key.name == "key_levels";
}

}  // namespace

KeyList ListKeys::answer() const {
  KeyList found;
  for (const config::Key& key : config::keys()) {
    if (key.section != kind || names_path(key)) continue;
    found.keys.push_back({std::string(key.name), std::string(config::type_name(key)),
                          std::string(key.unit), std::string(key.doc),
                          std::vector<std::string>(key.choices.begin(), key.choices.end()),
                          config::default_of(key), key.secret == config::Secret::whole});
    if (kind == config::kSinkSection)
      found.keys.back().sink_types = config::types_with_key(key.name);
  }
  return found;
}

Parameters DiffSetUp::parameters() {
  return {{.name = "toml",
           .value = text_up_to(&toml, config::kMaxSetUpBytes),
           .help = "the tables as in a node's file, such as \"queue = [{name = 'jobs', filter = "
                   "'jobs/#'}]\"",
           .required = true,
           .is_secret = true},
          {"file", as_name(&file), "file",
           "the file's name; on the command line, - is standard input", !kRequired, "toml"},
          {"prune", &prune, "--prune", "delete what the file lacks, of the kinds that it has"}};
}

Parameter EditDefinition::parameter_for(const config::Key& key) {
  const std::string name(key.name);
  const std::string_view type = config::type_name(key);
  const bool is_whole = id.holds_messages() && action != set;
  Parameter one{key.name.data(), as_data(&texts[name]), flag_of(key), key.doc.data()};
  one.is_secret = key.secret != config::Secret::no;
  BoundedField::Bounds& bounds = one.value.bounds;
  bounds.words = key.choices;
  if (type == "list") one.value = list_up_to(&lists[name], config::kMaxBridgeTopics, kDataBytes);
  if (type == "boolean") bounds.holds = BoundedField::Holds::flag;
  if (type == "boolean" && is_whole) one.value = &flags[name];
  if (type == "integer") {
    bounds.holds = BoundedField::Holds::number;
    bounds.least = static_cast<std::uint64_t>(key.min);
    bounds.most = static_cast<std::uint64_t>(key.max);
  }
  if (type == "integer" && is_whole) {
    const auto at = numbers.try_emplace(name, std::stoull(config::default_of(key).front())).first;
    one.value = between(&at->second, bounds.least, bounds.most);
  }
  if (type == "string" && id.holds_messages()) bounds.bytes = UINT16_MAX;
  if (name == "filter" && id.holds_messages()) bounds.bytes = config::kMaxQueueFilterBytes;
  if (name == "filter" && is_whole) {
    one.required = action == add;
    one.word = one.required ? "filter" : "[filter]";
  }
  return one;
}

Parameters EditDefinition::parameters() {
  Parameters all{{"name", as_name(&id.name), "name",
                  id.holds_messages() ? "its name, such as jobs" : "its name, such as cloud",
                  kRequired}};
  if (id.holds_messages()) all.insert(all.begin(), tenant_parameter(id.tenant));
  if (action != add && action != set && action != replace) return all;
  for (const config::Key* key : config::keys_of(id.kind)) {
    if (!names_path(*key) && (action != set || !is_fixed(*key))) all.push_back(parameter_for(*key));
  }
  if (action != add)
    all.push_back(
        {"unset", list_up_to(&unset, 256, 8 << 10), "--unset", "keys that get their defaults"});
  if (action == replace)
    all.push_back(
        {"keep", list_up_to(&keep, 256, 8 << 10), {}, "keys that keep their present values"});
  return all;
}

Status EditDefinition::check() const {
  for (const auto& [name, keys] : {std::pair("unset", &unset), std::pair("keep", &keep)}) {
    for (const std::string& key : *keys) {
      if (std::ranges::count(config::keys_of(id.kind), key, &config::Key::name) == 0)
        return Error{name + (": a " + std::string(id.section())) + " has no key " +
                     config::quoted(key)};
    }
  }
  if (action == set && id.kind == config::DefinitionKind::stream && unset.empty() &&
      edited({}).empty())
    return Error{"name at least one of filter, max_bytes, max_age_s and replay_rate"};
  return {};
}

config::Definition EditDefinition::edited(config::Definition present) const {
  const auto is_kept = [this](const std::string& key) { return std::ranges::contains(keep, key); };
  if (action == replace)
    std::erase_if(present,
                  [&](const auto& one) { return one.first != "filter" && !is_kept(one.first); });
  for (const std::string& key : unset) present.erase(key);
  for (const auto& [key, number] : numbers) {
    if (!is_kept(key)) present[key] = {std::to_string(number)};
  }
  for (const auto& [key, flag] : flags) {
    if (!is_kept(key)) present[key] = {flag ? "true" : "false"};
  }
  for (const auto& [key, text] : texts) {
    if (!text.empty() && !is_kept(key)) present[key] = {text};
  }
  for (const auto& [key, list] : lists) {
    if (!list.empty()) present[key] = list;
  }
  if (action == pause || action == resume) present["paused"] = {action == pause ? "true" : "false"};
  if (action == add && id.kind == config::DefinitionKind::sink && !present.contains("type")) {
    const std::string_view url = config::text_in(present, "url");
    present["type"] = {url.empty()                   ? "mqtt"
                       : url.starts_with("postgres") ? "postgresql"
                       : url.starts_with("kafka")    ? "kafka"
                                                     : "http"};
  }
  return present;
}

const EditDefinition* edit_in(const Question& command) {
  const EditDefinition* found = nullptr;
  with_operation(command, [&found]<class Q>(const Q& one) {
    if constexpr (std::derived_from<Q, EditDefinition>) found = &one;
  });
  return found;
}

}  // namespace skald::admin
