#include "config/load.h"

#include <algorithm>
#include <charconv>
#include <ranges>
#include <set>

#include "config/accounts.h"
#include "config/api_token.h"
#include "config/auth_check.h"
#include "config/backup.h"
#include "config/base/release.h"
#include "config/base/text.h"
#include "config/base/units.h"
#include "config/base/utf8.h"
#include "config/bifromq_names.h"
#include "config/bridges.h"
#include "config/cluster_check.h"
#include "config/endpoint.h"
#include "config/keys.h"
#include "config/limits.h"
#include "config/listeners.h"
#include "config/nearest.h"
#include "config/queues.h"
#include "config/setting.h"
#include "config/sinks.h"
#include "config/streams.h"

namespace skald::config {
namespace {

constexpr std::string_view kEnvironmentPrefix = "SKALD_";
constexpr std::string_view kNameMark = "{name}";

std::string cut(std::string_view text) {
  return std::string(text.substr(0, kMaxShownBytes)) + (text.size() > kMaxShownBytes ? "..." : "");
}

std::string shown(const SettingValue& value, Secret secret) {
  if (secret == Secret::whole) return std::string(kHidden);
  if (const auto* v = std::get_if<std::int64_t>(&value)) return std::to_string(*v);
  if (const auto* v = std::get_if<bool>(&value)) return *v ? "true" : "false";
  if (const auto* v = std::get_if<std::string>(&value)) return quoted(cut(concealed(*v, secret)));
  if (const auto* v = std::get_if<Untyped>(&value)) return quoted(cut(concealed(v->text, secret)));
  if (std::holds_alternative<StringList>(value)) return "an array";
  return secret == Secret::no ? cut(std::get<Unusable>(value).shown) : std::string(kHidden);
}

/// Strings appear in logs, file names and printed TOML, so they must be well-formed UTF-8 without
/// control characters.
bool is_clean_text(std::string_view text) {
  while (!text.empty()) {
    const Character next = character_at(text);
    if (next.size == 0 || next.code < 0x20 || next.code == 0x7f) return false;
    text.remove_prefix(next.size);
  }
  return true;
}

std::optional<std::int64_t> as_integer(const SettingValue& value) {
  if (const auto* v = std::get_if<std::int64_t>(&value)) return *v;
  const auto* untyped = std::get_if<Untyped>(&value);
  if (untyped == nullptr) return std::nullopt;
  std::int64_t number = 0;
  const char* const end = untyped->text.data() + untyped->text.size();
  const auto [rest, error] = std::from_chars(untyped->text.data(), end, number);
  if (error != std::errc() || rest != end) return std::nullopt;
  return number;
}

std::optional<bool> as_boolean(const SettingValue& value) {
  if (const auto* v = std::get_if<bool>(&value)) return *v;
  const auto* untyped = std::get_if<Untyped>(&value);
  if (untyped == nullptr || (untyped->text != "true" && untyped->text != "false")) {
    return std::nullopt;
  }
  return untyped->text == "true";
}

std::optional<std::string> as_text(const SettingValue& value) {
  if (const auto* v = std::get_if<std::string>(&value)) return *v;
  if (const auto* v = std::get_if<Untyped>(&value)) return v->text;
  return std::nullopt;
}

/// Converts `value` to a list of strings. Besides a TOML array, it accepts comma-separated text, as
/// used in environment variables and by BifroMQ.
std::optional<StringList> as_list(const SettingValue& value) {
  if (const auto* v = std::get_if<StringList>(&value)) return *v;
  const std::optional<std::string> text = as_text(value);
  if (!text) return std::nullopt;
  StringList list;
  for (std::size_t begin = 0; begin <= text->size();) {
    const std::size_t end = std::min(text->find(',', begin), text->size());
    const std::size_t first = std::min(text->find_first_not_of(' ', begin), end);
    const std::size_t last = text->find_last_not_of(' ', end == 0 ? 0 : end - 1);
    if (first < end) list.push_back(text->substr(first, last + 1 - first));
    begin = end + 1;
  }
  return list;
}

/// Writes `value` to the field if the key allows it.
bool assign(const Key& key, const Field& field, const SettingValue& value) {
  if (auto* const* target = std::get_if<bool*>(&field)) {
    const std::optional<bool> flag = as_boolean(value);
    if (flag) **target = *flag;
    return flag.has_value();
  }
  if (auto* const* target = std::get_if<std::string*>(&field)) {
    const std::optional<std::string> text = as_text(value);
    std::string line = text.value_or("");
    constexpr std::string_view kSql[] = {"statement", "select", "sql_login", "sql_rights",
                                         "sql_superuser"};
    if (std::ranges::count(kSql, key.name) > 0)  // SQL may have several lines
      std::ranges::replace_if(
          line, [](char c) { return c == '\n' || c == '\r' || c == '\t'; }, ' ');
    const bool fits =
        text && is_clean_text(line) && std::ssize(*text) >= key.min && std::ssize(*text) <= key.max;
    if (fits) **target = *text;
    return fits;
  }
  if (auto* const* target = std::get_if<std::vector<std::string>*>(&field)) {
    std::optional<StringList> list = as_list(value);
    const bool fits = list && std::ssize(*list) <= key.max &&
                      std::all_of(list->begin(), list->end(), [](const std::string& one) {
                        return !one.empty() && is_clean_text(one);
                      });
    if (fits) **target = std::move(*list);
    return fits;
  }
  if (const auto* target = std::get_if<ChoiceField>(&field)) {
    const std::optional<std::string> text = as_text(value);
    const auto found = std::find(key.choices.begin(), key.choices.end(), text);
    if (found == key.choices.end()) return false;
    *target->value = static_cast<unsigned char>(found - key.choices.begin());
    return true;
  }
  std::optional<std::int64_t> number = as_integer(value);
  if (!number) number = quantity_in(as_text(value).value_or(""), key.unit);
  if (!number || *number < key.min || *number > key.max) return false;
  if (auto* const* v = std::get_if<std::uint16_t*>(&field)) {
    **v = static_cast<std::uint16_t>(*number);
  } else if (auto* const* w = std::get_if<std::uint32_t*>(&field)) {
    **w = static_cast<std::uint32_t>(*number);
  } else if (auto* const* x = std::get_if<std::int32_t*>(&field)) {
    **x = static_cast<std::int32_t>(*number);
  } else if (auto* const* y = std::get_if<std::int64_t*>(&field)) {
    **y = *number;
  } else {
    *std::get<std::uint64_t*>(field) = static_cast<std::uint64_t>(*number);
  }
  return true;
}

/// Applies settings in order of increasing precedence, and collects errors.
class Loader {
 public:
  void file(const ConfigFile& file, bool is_set_up = false) {
    if (!is_set_up && file.text.size() > kMaxConfigFileBytes) {
      errors_.push_back(file.name + ": larger than " + std::to_string(kMaxConfigFileBytes) +
                        " bytes");
      return;
    }
    Settings settings = read_toml(file.name, file.text, is_set_up);
    errors_.insert(errors_.end(), settings.errors.begin(), settings.errors.end());
    if (settings.listeners > 0) loaded_.options.listeners.assign(settings.listeners, Listener{});
    for (const auto& [section, places] : settings.places) sections_.emplace(section);
    each_named_section(loaded_.options, [&settings](std::string_view section, auto& tables) {
      for (const std::string& place : settings.places[section])
        tables.emplace_back().place.text = place;
    });
    AccountTables accounts(settings, errors_);
    loaded_.options.users = std::move(accounts.users);
    loaded_.options.tenants = std::move(accounts.tenants);
    for (const Setting& setting : settings.all) {
      if (!is_account_section(setting.section)) apply(setting);
      if (setting.section == kTenantSection)
        note_given({DefinitionKind::tenant, {}, settings.tenants[setting.listener]}, setting.name);
    }
  }

  void environment(const std::pair<std::string, std::string>& variable) {
    const auto& [name, value] = variable;
    const std::string origin = "environment " + name;
    if (!name.starts_with(kEnvironmentPrefix)) {
      const BifromqName* foreign = find_bifromq_path(name);
      if (foreign != nullptr) {
        apply({origin, std::string(foreign->skald_section), std::string(foreign->skald_name), 0,
               Untyped{value}, 0});
      }
      return;
    }
    const std::string path = lower_case(name.substr(kEnvironmentPrefix.size()));
    const std::size_t separator = path.rfind("__");
    if (separator == std::string::npos) {
      // A SKALD_ variable without "__" is only a warning, not an error: Kubernetes gives each
      // container SKALD_PORT, SKALD_SERVICE_HOST and more when a Service is called "skald".
      constexpr std::string_view kOfCommands[] = {"SKALD_CONFIG", "SKALD_URL", "SKALD_TOKEN",
                                                  "SKALD_CA_FILE", "SKALD_SUPERVISED"};
      if (std::ranges::count(kOfCommands, std::string_view(name)) == 0) ignored_.push_back(name);
      return;
    }
    std::string section = path.substr(0, separator);
    for (std::size_t dot; (dot = section.find("__")) != std::string::npos;) {
      section.replace(dot, 2, ".");
    }
    const std::size_t count = count_of(loaded_.options, section);
    if (count > 1) {
      errors_.push_back(origin + ": which of the " + std::to_string(count) + " " + section +
                        "s do you mean? This works with a single " + section + " only");
      return;
    }
    apply({origin, section, path.substr(separator + 2), 0, Untyped{value}, 0});
  }

  void port(const std::string& value) {
    loaded_.options.listeners = {Listener{}};
    std::erase_if(loaded_.origins, [](const auto& o) { return o.first.starts_with("listener["); });
    const std::string origin = "command line --port";
    loaded_.origins["listener[0].bind"] = origin;
    apply({origin, std::string(kListenerSection), "port", 0, Untyped{value}, 0});
  }

  void apply(const Setting& setting) {
    const Key* key = find_key(setting.section, setting.name);
    if (key == nullptr) {
      if (is_without_effect(setting)) return;
      const BifromqName* foreign = find_bifromq_name(setting.section, setting.name);
      if (foreign != nullptr) {
        key = find_key(foreign->skald_section, foreign->skald_name);
      } else {
        unknown(setting);
        return;
      }
    }
    const Field field = key->field(loaded_.options, setting.listener);
    if (assign(*key, field, setting.value)) {
      loaded_.origins[path_of(key->section, key->name, setting.listener)] = setting.origin;
      if (std::holds_alternative<Untyped>(setting.value))
        loaded_.options.given_keys.of[kOverridden].push_back(path_of(key->section, key->name, 0));
    } else {
      errors_.push_back(
          setting.origin + ": " + title(setting) + setting.name + " = " +
          shown(setting.value, key->secret) + ": must be " + allowed(*key) +
          (std::holds_alternative<std::string>(setting.value) ? hint_of_units(key->unit) : "") +
          nearest_choice(key->name, as_text(setting.value).value_or("")));
    }
  }

  std::string data_dir() {
    fill_in_name(loaded_.options.node.name);
    return loaded_.options.node.data_dir;
  }

  Result<Loaded> finish() {
    fill_in_name(loaded_.options.node.name);
    // Rules between keys are checked only when each key is valid by itself.
    if (errors_.empty()) check_public_address();
    if (errors_.empty()) check_founding_level();
    if (errors_.empty()) check_listeners();
    // After that check: the default directory is no sign that an operator means to add users.
    if (!loaded_.origins.contains("node.data_dir")) use_default_data_dir();
    if (errors_.empty()) check_bridges();
    if (errors_.empty()) check_queues();
    if (errors_.empty()) check_secrets();
    if (errors_.empty()) check_admin();
    if (errors_.empty()) check_backup();
    if (errors_.empty()) check_buffers();
    if (errors_.empty()) check_auth(loaded_, errors_);
    if (errors_.empty()) check_cluster(loaded_, errors_);
    if (!errors_.empty()) return all_errors();
    warn_of_ignored();
    note_given_keys();
    return std::move(loaded_);
  }

  Result<DefinitionsFile> definitions(const Running& running) {
    each_named_section(loaded_.options, [this](std::string_view section, const auto& tables) {
      std::set<std::string> names;
      for (std::size_t i = 0; i < tables.size(); ++i) {
        std::string name = tables[i].name;
        if constexpr (requires { tenant_of(tables[i]); })
          name.append("/").append(tenant_of(tables[i]));
        if (!names.insert(name).second)
          add_fault(section, i, tables[i].place, "name", "another table has this name");
      }
    });
    if (!errors_.empty()) return all_errors();
    Definitions all = definitions_of(loaded_.options);
    all[{DefinitionKind::backup}];
    if (origin_of_schedule().empty()) all.erase({DefinitionKind::backup});
    note_given_keys();
    for (auto& [id, definition] : all) {
      if (std::ranges::count(defaults_given(loaded_.options, id, definition), "paused") > 0)
        definition["paused"] = {"false"};
    }
    for (const auto& [id, definition] : all) sections_.insert(id.section());
    return with_own_parts({std::move(all), sections_}, running);
  }

 private:
  DefinitionsFile with_own_parts(DefinitionsFile file, const Running& running) {
    std::map<std::string, std::string> others;  // the section of each title
    if (!loaded_.options.users.empty()) others["[[user]]"] = kUserSection;
    for (const auto& [path, origin] : loaded_.origins) {
      const std::string section = section_in(path);
      if (is_own(path)) others[section == "backup" ? path : title_of(section)] = section;
    }
    if (others.empty()) return file;
    for (const auto& one : others) file.left_out += (file.left_out.empty() ? "" : ", ") + one.first;
    if (!loaded_.origins.contains("node.data_dir")) loaded_.options.node.data_dir = kDefaultDataDir;
    fill_in_name(running.at_start.node.name);
    file.own_changes = own_changes(running, loaded_.options);
    if (others.contains("[node]") || others.contains("[[listener]]")) return file;
    std::erase_if(file.own_changes, [&others](const std::string& line) {
      return !std::ranges::contains(std::views::values(others), section_in(line));
    });
    return file;
  }

  void note_given(const DefinitionId& id, std::string_view key) {
    loaded_.options.given_keys.of[id.path()].emplace_back(key);
  }

  /// For all definitions but tenants, whose keys have no origins.
  void note_given_keys() {
    const auto note = [this](const DefinitionId& id, std::size_t index) {
      for (const Key* key : keys_of(id.kind)) {
        if (loaded_.origins.contains(path_of(key->section, key->name, index)))
          note_given(id, key->name);
      }
    };
    note({DefinitionKind::backup}, 0);
    each_named_section(loaded_.options, [&note](std::string_view section, const auto& tables) {
      auto id = DefinitionId::of_path(std::string(section) + "//");
      for (std::size_t i = 0; id && i < tables.size(); ++i) {
        id->name = tables[i].name;
        if constexpr (requires { tenant_of(tables[i]); }) id->tenant = tenant_of(tables[i]);
        note(*id, i);
      }
    });
  }

  Error all_errors() const {
    std::string message;
    for (std::size_t i = 0; i < std::min(errors_.size(), kMaxReportedErrors); ++i) {
      message.append(message.empty() ? "" : "\n").append(escaped(errors_[i]));
    }
    if (errors_.size() > kMaxReportedErrors) {
      message += "\nand " + std::to_string(errors_.size() - kMaxReportedErrors) + " more";
    }
    return Error{message};
  }

  /// Replaces `{name}` by the node's name, so that all nodes can share one file.
  void fill_in_name(const std::string& name) {
    Options& options = loaded_.options;
    std::vector<std::string*> texts = {&options.node.data_dir,
                                       &options.node.public_address,
                                       &options.cluster.host,
                                       &options.cluster.bind,
                                       &options.cluster.certificate_file,
                                       &options.cluster.key_file,
                                       &options.admin.certificate_file,
                                       &options.admin.key_file,
                                       &options.backup.directory,
                                       &options.log.file};
    for (Listener& listener : options.listeners) {
      texts.push_back(&listener.certificate_file);
      texts.push_back(&listener.key_file);
    }
    for (std::string* text : texts) {
      for (std::size_t at = 0; (at = text->find(kNameMark, at)) != std::string::npos;
           at += name.size()) {
        text->replace(at, kNameMark.size(), name);
      }
    }
  }

  void use_default_data_dir() {
    NodeOptions& node = loaded_.options.node;
    node.data_dir = default_data_dir(node.name);
    if (!node.name.contains('/')) return;
    errors_.push_back(origin_of("node", "name") + ": [node] name = " + quoted(node.name) +
                      ": cannot name the data directory; " + kDataDirAdvice);
  }

  void check_founding_level() {
    const std::uint32_t level = loaded_.options.node.founding_level;
    if (level == 0 || level >= kOldestLevel) return;
    errors_.push_back(origin_of("node", "founding_level") +
                      ": [node] founding_level = " + std::to_string(level) +
                      ": must be 0, or at least " + std::to_string(kOldestLevel));
  }

  void check_public_address() {
    const std::string& address = loaded_.options.node.public_address;
    if (address.empty() || parse_endpoint(address, Listener{}.port)) return;
    errors_.push_back(origin_of("node", "public_address") + ": [node] public_address = " +
                      quoted(address) + ": must be a host, or host:port");
  }

  /// Adds a single warning that lists the ignored environment variables.
  void warn_of_ignored() {
    if (ignored_.empty()) return;
    std::string line =
        "environment: ignored variables that do not look like SKALD_<SECTION>__<KEY>:";
    for (std::size_t i = 0; i < std::min(ignored_.size(), kMaxReportedErrors); ++i) {
      line.append(i == 0 ? " " : ", ").append(cut(escaped(ignored_[i])));
    }
    if (ignored_.size() > kMaxReportedErrors) {
      line += " and " + std::to_string(ignored_.size() - kMaxReportedErrors) + " more";
    }
    loaded_.warnings.push_back(line);
  }

  static std::string title(const Setting& setting) {
    if (setting.section.empty()) return "";
    return title_of(setting.section) + " ";
  }

  /// Some BifroMQ balancer settings are accepted, but have no effect in Skald. For such a setting,
  /// adds a warning and returns true.
  bool is_without_effect(const Setting& setting) {
    const bool of_store = setting.section.starts_with(std::string(kStoreSection) + ".");
    std::string_view why;
    const bool is_recovery = setting.section.ends_with(".balancer.recovery") ||
                             setting.section.ends_with(".balancer.RecoveryBalancer");
    if (of_store && is_recovery) {
      why =
          "is deprecated and does nothing: `skald ctl recover` brings back ranges that have lost "
          "most of their replicas";
    } else if (of_store && setting.section.ends_with(".balancer.redundant_epoch_removal")) {
      why = "is always on";
    } else {
      return false;
    }
    loaded_.warnings.push_back(setting.origin + ": [" + setting.section + "] " + std::string(why));
    return true;
  }

  void unknown(const Setting& setting) {
    std::string error = setting.origin + ": ";
    if (!is_section(setting.section)) {
      error += "unknown section [" + cut(setting.section) + "]";
      if (!setting.name.empty()) error += " (for " + cut(setting.name) + ")";
      error += nearest_section(setting.section);
    } else {
      const Secret secret = likely_secret(setting.name);
      error += title(setting) + "unknown key " + cut(setting.name) +
               (secret == Secret::whole ? "" : " = " + shown(setting.value, secret)) +
               nearest_key(setting.section, setting.name);
    }
    errors_.push_back(error);
  }

  std::string origin_of(std::string_view section, std::string_view key, std::size_t listener = 0) {
    return config::origin_of(loaded_.origins, section, key, listener);
  }

  void check_listeners() {
    for (const ListenerFault& fault : faults_of_listeners(loaded_.options)) {
      const Key* key = find_key(kListenerSection, fault.key);
      errors_.push_back(origin_of(kListenerSection, fault.key, fault.listener) + ": [[listener]] " +
                        std::string(fault.key) + " = " +
                        value_text(*key, loaded_.options, fault.listener) + ": " + fault.what);
    }
  }

  /// Reports an error with the file and line of the key. If the key is not set, uses the location
  /// of the enclosing `table`.
  void add_fault(std::string_view section, std::size_t index, const Place& table,
                 std::string_view key, const std::string& what) {
    std::string place = origin_of(section, key, index);
    if (place == "default" && !table.text.empty()) place = table.text;
    errors_.push_back(place + ": " + title_of(section) + " " + std::string(key) + ": " + what);
  }

  void check_bridges() {
    for (const auto& [index, key, what] : faults_of_bridges(loaded_.options)) {
      add_fault(kBridgeSection, index, loaded_.options.bridges[index].place, key, what);
    }
  }

  void check_queues() {
    const Options& options = loaded_.options;
    for (std::size_t i = 0; i < options.queues.size(); ++i) {
      if (const auto fault = fault_in_file(options, i)) {
        add_fault(kQueueSection, i, options.queues[i].place, fault->key, fault->what);
      }
    }
    for (std::size_t i = 0; i < options.streams.size(); ++i) {
      if (const auto fault = fault_of_stream(options, i)) {
        add_fault(kStreamSection, i, options.streams[i].place, fault->key, fault->what);
      }
    }
    for (std::size_t i = 0; i < options.sinks.size(); ++i) {
      if (const auto fault = fault_of_sink(options, i)) {
        add_fault(kSinkSection, i, options.sinks[i].place, fault->key, fault->what);
      }
    }
  }

  void check_secrets() {
    const std::vector<SecretOptions>& all = loaded_.options.secrets;
    for (std::size_t i = 0; i < all.size(); ++i) {
      const SecretOptions& one = all[i];
      if (!is_tenant_key(one.name) || std::ranges::count(all, one.name, &SecretOptions::name) > 1)
        add_fault(kSecretSection, i, one.place, "name",
                  "must be unique: letters, digits, _, - and .");
      if (one.value.empty() == one.value_file.empty())
        add_fault(kSecretSection, i, one.place, "value", "set either this or value_file");
      if (one.hosts.empty())
        add_fault(kSecretSection, i, one.place, "hosts", "must name the hosts that may get it");
    }
  }

  static bool is_web_origin(std::string_view text) {
    const bool is_https = text.starts_with("https://");
    if (!is_https && !text.starts_with("http://")) return false;
    text.remove_prefix(text.find('/') + 2);
    return !text.empty() && !text.ends_with(is_https ? ":443" : ":80") &&
           text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-_:[]") == text.npos;
  }

  void check_admin() {
    AdminOptions& admin = loaded_.options.admin;
    admin.sets_public_metrics = loaded_.origins.contains("admin.public_metrics");
    admin.sets_trusted_network = loaded_.origins.contains("admin.trusted_network");
    if (!is_address(admin.bind)) {
      errors_.push_back(origin_of("admin", "bind") + ": [admin] bind = " + quoted(admin.bind) +
                        ": must be an IPv4 or IPv6 address");
    }
    const ClusterOptions& cluster = loaded_.options.cluster;
    const std::string& for_nodes = cluster.bind.empty() ? cluster.host : cluster.bind;
    if (overlap(for_nodes, cluster.port, admin.bind, admin.port)) {
      errors_.push_back(origin_of("cluster", "port") + ": [cluster] port = " +
                        std::to_string(cluster.port) + ": is already used by [admin]");
    }
    for (const Listener& listener : loaded_.options.listeners) {
      if (overlap(for_nodes, cluster.port, listener.bind, listener.port)) {
        errors_.push_back(origin_of("cluster", "port") +
                          ": [cluster] port = " + std::to_string(cluster.port) +
                          ": is already used by the [[listener]] on " + listener.bind);
      }
      if (!overlap(admin.bind, admin.port, listener.bind, listener.port)) continue;
      errors_.push_back(origin_of("admin", "port") +
                        ": [admin] port = " + std::to_string(admin.port) +
                        ": is already used by the [[listener]] on " + listener.bind);
    }
    if (admin.port != 0 && (!admin.tokens.empty() || !admin.login_issuer.empty()) &&
        admin.certificate_file.empty() && !admin.sets_trusted_network && is_address(admin.bind) &&
        !is_loopback(admin.bind)) {
      errors_.push_back(origin_of("admin", "bind") + ": [admin] bind = " + quoted(admin.bind) +
                        ": tokens would travel in clear text. Set certificate_file; or add "
                        "`trusted_network = true` to [admin] if nobody else can read the network, "
                        "or `trusted_network = false` to take tokens only from this machine");
    }
    if (!admin.key_file.empty() && admin.certificate_file.empty()) {
      errors_.push_back(origin_of("admin", "key_file") +
                        ": [admin] key_file: has no effect without certificate_file");
    }
    if (!admin.tenant.empty() && !is_tenant_key(admin.tenant)) {
      errors_.push_back(origin_of("admin", "tenant") +
                        ": [admin] tenant = " + quoted(admin.tenant) +
                        ": must be a tenant's name: letters, digits, _, - and .");
    }
    for (const std::string& one : admin.origins) {
      if (is_web_origin(one)) continue;
      errors_.push_back(origin_of("admin", "origins") + ": [admin] origins: " + quoted(one) +
                        " must be as a browser sends it, such as https://app.example.org:8443: in "
                        "lower case, and without a path, a wildcard or the scheme's usual port");
    }
    for (const std::string& entry : admin.tokens) {
      const Result<ApiToken> token = read_api_token(entry);
      if (!token) {
        errors_.push_back(origin_of("admin", "tokens") +
                          ": [admin] tokens: " + token.error().message);
      }
    }
  }

  /// Empty if no key of the backup's schedule is set. The directory is no such key.
  std::string origin_of_schedule() {
    for (const Key* key : keys_of(DefinitionKind::backup)) {
      if (loaded_.origins.contains(path_of("backup", key->name, 0)))
        return origin_of("backup", key->name);
    }
    return {};
  }

  void check_backup() {
    BackupOptions& backup = loaded_.options.backup;
    backup.schedule.text = origin_of_schedule();
    if (!second_of_day(backup.at)) {
      errors_.push_back(origin_of("backup", "at") + ": [backup] at = " + quoted(backup.at) +
                        ": must be a time of day, such as \"02:30\"");
    }
    if (backup.directory.contains("://")) {
      loaded_.warnings.push_back(origin_of("backup", "directory") +
                                 ": [backup] directory is a URL, so each backup will fail. Name a "
                                 "directory of this machine, and copy its files from there");
    }
    if (backup.directory.empty() && backup != BackupOptions{})
      loaded_.warnings.emplace_back("[backup] has no directory, so this node makes no backups");
  }

  void check_buffers() {
    const MqttOptions& mqtt = loaded_.options.mqtt;
    if (mqtt.write_buffer_low < mqtt.write_buffer_high) return;
    errors_.push_back(
        origin_of("mqtt", "write_buffer_low") +
        ": [mqtt] write_buffer_low = " + std::to_string(mqtt.write_buffer_low) +
        ": must be below write_buffer_high = " + std::to_string(mqtt.write_buffer_high));
  }

  Loaded loaded_;
  std::set<std::string_view> sections_;  // the repeatable ones of the file, also without a table
  std::vector<std::string> errors_;
  std::vector<std::string> ignored_;  // environment variables that warn_of_ignored() reports
};

}  // namespace

Result<Loaded> load(const LoadRequest& request) {
  Loader loader;
  if (request.file) loader.file(*request.file);
  for (const auto& variable : request.environment) loader.environment(variable);
  if (request.port) loader.port(*request.port);
  for (const Override& o : request.overrides) {
    loader.apply({"command line " + o.flag, o.section, o.key, 0, Untyped{o.value}, 0});
  }
  return loader.finish();
}

Result<DefinitionsFile> load_definitions(const ConfigFile& file, const Running& running) {
  Loader loader;
  loader.file(file, true);
  return loader.definitions(running);
}

bool set_field(const Key& key, const Field& field, const DefinitionValue& value) {
  if (std::holds_alternative<StringList*>(field)) return assign(key, field, value);
  return value.size() == 1 && assign(key, field, Untyped{value.front()});
}

std::string default_data_dir(std::string_view node_name) {
  return std::string(kDefaultDataDir).replace(0, kNameMark.size(), node_name);
}

std::string find_data_dir(std::string_view file_text,
                          const std::vector<std::pair<std::string, std::string>>& environment) {
  Loader loader;
  // Each table is parsed alone, so that a syntax error in one does not hide the others.
  while (!file_text.empty()) {
    const std::size_t end = std::min(file_text.find("\n["), file_text.size() - 1) + 1;
    for (const Setting& setting : read_toml("", std::string(file_text.substr(0, end))).all) {
      if (setting.section == "node") loader.apply(setting);
    }
    file_text.remove_prefix(end);
  }
  for (const auto& variable : environment) loader.environment(variable);
  return loader.data_dir();
}

std::string origin_of(const Origins& origins, std::string_view section, std::string_view key,
                      std::size_t listener) {
  const auto found = origins.find(path_of(section, key, listener));
  return found == origins.end() ? "default" : found->second;
}

std::string path_of(std::string_view section, std::string_view key, std::size_t listener) {
  std::string path(section);
  if (is_repeated(section)) path += "[" + std::to_string(listener) + "]";
  return path.append(".").append(key);
}

}  // namespace skald::config
