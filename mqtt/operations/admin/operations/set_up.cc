#include "mqtt/operations/admin/operations/set_up.h"

#include <algorithm>

#include "config/keys.h"
#include "config/limits.h"
#include "config/sinks.h"
#include "config/toml_scan.h"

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

Parameters EditDefinition::parameters() {
  Parameters all{{"name", as_name(&id.name), "name", "its name, such as cloud", kRequired}};
  if (action > set) return all;
  for (const config::Key* key : config::keys_of(id.kind)) {
    if (names_path(*key)) continue;
    const std::string name(key->name);
    const std::string_view type = config::type_name(*key);
    Parameter& one = all.emplace_back(Parameter{
        key->name.data(), type == "list"
                              ? list_up_to(&lists[name], config::kMaxBridgeTopics, kDataBytes)
                              : as_data(&texts[name])});
    BoundedField::Bounds& bounds = one.value.bounds;
    bounds.words = key->choices;
    if (type == "boolean") bounds.holds = BoundedField::Holds::flag;
    if (type == "integer") {
      bounds.holds = BoundedField::Holds::number;
      bounds.least = static_cast<std::uint64_t>(key->min);
      bounds.most = static_cast<std::uint64_t>(key->max);
    }
    one.word = flag_of(*key);
    one.help = key->doc.data();
    one.is_secret = key->secret != config::Secret::no;
  }
  if (action == set)
    all.push_back(
        {"unset", list_up_to(&unset, 256, 8 << 10), "--unset", "keys that get their defaults"});
  return all;
}

Status EditDefinition::check() const {
  for (const std::string& key : unset) {
    if (std::ranges::count(config::keys_of(id.kind), key, &config::Key::name) == 0)
      return Error{"unset: a " + std::string(id.section()) + " has no key " + config::quoted(key)};
  }
  return {};
}

config::Definition EditDefinition::edited(config::Definition present) const {
  for (const std::string& key : unset) present.erase(key);
  for (const auto& [key, text] : texts) {
    if (!text.empty()) present[key] = {text};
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

}  // namespace skald::admin
