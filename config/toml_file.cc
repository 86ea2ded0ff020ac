// Disable the assertions of toml++. Versions 3.3 and 3.4 assert on some malformed input, such as
// `[[(`, that they would otherwise reject properly. NDEBUG must be off too, because it turns those
// assertions into optimizer assumptions.
#undef NDEBUG
#define TOML_ASSERT(condition) static_cast<void>(0)
#define TOML_EXCEPTIONS 0
#define TOML_HEADER_ONLY 1
#include <toml++/toml.h>

#include <algorithm>
#include <optional>
#include <sstream>
#include <string_view>
#include <utility>

#include "config/bifromq_names.h"
#include "config/keys.h"
#include "config/limits.h"
#include "config/queues.h"
#include "config/setting.h"
#include "config/sinks.h"
#include "config/toml_scan.h"
#include "config/toml_syntax.h"

namespace skald::config {
namespace {

std::string place(const std::string& file, const toml::source_region& region) {
  return file + ":" + std::to_string(region.begin.line);
}

/// Formats a value for an error message. Tables and arrays are only named; other values are written
/// in TOML syntax.
std::string shown(const toml::node& node) {
  if (node.is_table()) return "a table";
  if (node.is_array()) return "an array";
  std::ostringstream out;
  node.visit([&out](const auto& value) {
    if constexpr (toml::is_value<decltype(value)>) out << value.get();
  });
  return out.str();
}

/// Converts a TOML array of strings to a list. Returns nullopt for any other value.
std::optional<StringList> list_of(const toml::node& node) {
  const toml::array* array = node.as_array();
  if (array == nullptr) return std::nullopt;
  StringList list;
  for (const toml::node& element : *array) {
    const auto* text = element.as_string();
    if (text == nullptr) return std::nullopt;
    list.push_back(text->get());
  }
  return list;
}

SettingValue value_of(const toml::node& node) {
  if (const auto* v = node.as_integer()) return v->get();
  if (const auto* v = node.as_boolean()) return v->get();
  if (const auto* v = node.as_string()) return v->get();
  if (std::optional<StringList> list = list_of(node)) return std::move(*list);
  return Unusable{shown(node)};
}

class Collector {
 public:
  Collector(const std::string& file, bool is_set_up) : file_(file), is_set_up_(is_set_up) {}

  void root(const toml::table& root) {
    for (const auto& [name, node] : root) {
      const std::string section(name.str());
      if (section == kListenerSection) {
        listeners(node);
      } else if (section == kBridgeSection) {
        settings_.places[kBridgeSection] = repeated(section, node, "other broker", kMaxBridges);
      } else if (section == kQueueSection) {
        settings_.places[kQueueSection] =
            repeated(section, node, "queue", in_file(kMaxQueueTables));
      } else if (section == kStreamSection) {
        settings_.places[kStreamSection] =
            repeated(section, node, "stream", in_file(kMaxQueueTables));
      } else if (section == kSinkSection) {
        settings_.places[kSinkSection] = repeated(section, node, "target", kMaxSinks);
      } else if (section == kRoleSection) {
        settings_.places[kRoleSection] = repeated(section, node, "role", in_file(kMaxUsers));
      } else if (section == kSecretSection) {
        settings_.places[kSecretSection] = repeated(section, node, "secret", kMaxSecrets);
      } else if (section == "rule") {
        fail(node, "a rule is a [[sink]] with type = \"mqtt\"");
      } else if (section == kUserSection) {
        users(node);
      } else if (section == kTenantSection) {
        tenants(node);
      } else if (section == kStoreSection && node.is_table()) {
        stores(*node.as_table());
      } else if (const toml::table* table = node.as_table()) {
        section_of(section, *table, 0);
      } else if (node.is_array_of_tables()) {
        fail(node,
             "[[" + section +
                 "]]: only [[listener]], [[bridge]], [[queue]], [[stream]], [[sink]], [[role]], "
                 "[[secret]] and [[user]] may appear more than once");
      } else if (find_bifromq_name("", section) != nullptr) {
        add(name.source(), "", section, 0, value_of(node));
      } else {
        fail(node, section + ": a key must be inside a [section]");
      }
    }
  }

  Settings take() {
    std::stable_sort(settings_.all.begin(), settings_.all.end(),
                     [](const Setting& a, const Setting& b) { return a.line < b.line; });
    return std::move(settings_);
  }

 private:
  /// Commands can add more of these, and `apply` must take them all.
  std::size_t in_file(std::size_t most) const { return is_set_up_ ? SIZE_MAX : most; }

  void listeners(const toml::node& node) {
    const toml::array* array = node.as_array();
    if (array == nullptr || !node.is_array_of_tables()) {
      fail(node, "listener: write [[listener]], once for each address");
      return;
    }
    if (array->size() > kMaxListeners) {
      fail(node, "listener: at most " + std::to_string(kMaxListeners) + " are possible");
      return;
    }
    for (std::size_t i = 0; i < array->size(); ++i) {
      section_of(std::string(kListenerSection), *array->get_as<toml::table>(i), i);
    }
    settings_.listeners = array->size();
  }

  /// Reads all `[[section]]` tables, and returns the file and line of each.
  std::vector<std::string> repeated(const std::string& section, const toml::node& node,
                                    const char* each, std::size_t most) {
    const toml::array* array = node.as_array();
    if (array == nullptr || (!array->empty() && !node.is_array_of_tables())) {
      fail(node, section + ": write [[" + section + "]], once for each " + each);
      return {};
    }
    if (array->size() > most) {
      fail(node, section + ": at most " + std::to_string(most) + " are possible");
      return {};
    }
    std::vector<std::string> places;
    for (std::size_t i = 0; i < array->size(); ++i) {
      const toml::table& table = *array->get_as<toml::table>(i);
      places.push_back(place(file_, table.source()));
      section_of(section, table, i);
    }
    return places;
  }

  void stores(const toml::table& tables) {
    const std::string section(kStoreSection);
    for (const auto& [name, node] : tables) {
      const std::string one(name.str());
      if (const toml::table* table = node.as_table()) {
        store(section + "." + one, *table);
      } else if (find_key(section + ".inbox", one) != nullptr) {
        fail(node, "store: " + one + " must be in [store.dist], [store.inbox] or [store.retain]");
      } else {
        add(name.source(), section, one, 0, value_of(node));
      }
    }
  }

  /// Reads a store's table, including its balancers' sections such as
  /// `[store.inbox.balancer.range_leader]`.
  void store(const std::string& section, const toml::table& table) {
    const toml::table* balancers = table["balancer"].as_table();
    if (balancers == nullptr) return section_of(section, table, 0);
    toml::table rest = table;
    rest.erase("balancer");
    if (!rest.empty()) section_of(section, rest, 0);
    for (const auto& [name, node] : *balancers) {
      const std::string one = section + ".balancer." + std::string(name.str());
      if (const toml::table* balancer = node.as_table()) {
        section_of(one, *balancer, 0);
      } else {
        fail(node, one + " must be a section: [" + one + "]");
      }
    }
  }

  void users(const toml::node& node) {
    const toml::array* array = node.as_array();
    if (array == nullptr || !node.is_array_of_tables()) {
      fail(node, "user: write [[user]], once for each");
      return;
    }
    for (std::size_t i = 0; i < array->size(); ++i) {
      const toml::table& table = *array->get_as<toml::table>(i);
      settings_.users.push_back(place(file_, table.source()));
      keys_of(std::string(kUserSection), table, i);
    }
  }

  void tenants(const toml::node& node) {
    const toml::table* tables = node.as_table();
    if (tables == nullptr) {
      fail(node, "tenant: write [tenant.<name>], once for each");
      return;
    }
    settings_.places[kTenantSection];
    for (const auto& [name, one] : *tables) {
      const toml::table* table = one.as_table();
      if (table == nullptr) {
        fail(one, "tenant: " + std::string(name.str()) + " must be a [tenant.<name>]");
        continue;
      }
      keys_of(std::string(kTenantSection), *table, settings_.tenants.size());
      settings_.tenants.emplace_back(name.str());
    }
  }

  void section_of(const std::string& section, const toml::table& table, std::size_t listener) {
    if (table.empty() && !is_section(section)) {
      add(table.source(), section, "", listener, Unusable{});
    }
    keys_of(section, table, listener);
  }

  void keys_of(const std::string& section, const toml::table& table, std::size_t which) {
    for (const auto& [name, node] : table) {
      add(name.source(), section, std::string(name.str()), which, value_of(node));
    }
  }

  void add(const toml::source_region& region, const std::string& section, const std::string& name,
           std::size_t listener, SettingValue value) {
    settings_.all.push_back(
        {place(file_, region), section, name, listener, std::move(value), region.begin.line});
  }

  void fail(const toml::node& node, const std::string& what) {
    settings_.errors.push_back(place(file_, node.source()) + ": " + what);
  }

  const std::string& file_;
  const bool is_set_up_;
  Settings settings_;
};

}  // namespace

Settings read_toml(const std::string& file_name, const std::string& bytes, bool is_set_up) {
  // Editors on Windows may begin a UTF-8 file with a byte order mark.
  constexpr std::string_view kMark = "\xef\xbb\xbf";
  const std::string text = bytes.substr(bytes.starts_with(kMark) ? kMark.size() : 0);
  Settings failed;
  const ScannedToml scanned = scan_toml(text);
  if (scanned.problem) {
    failed.errors.push_back(file_name + ":" + std::to_string(scanned.problem->line) + ": " +
                            std::string(scanned.problem->what));
    return failed;
  }
  std::string readable = scanned.ascii;
  std::vector<std::string> errors;
  for (;;) {
    const toml::parse_result parsed = toml::parse(readable);
    if (parsed) {
      Collector collector(file_name, is_set_up);
      collector.root(parsed.table());
      Settings settings = collector.take();
      settings.errors.insert(settings.errors.begin(), errors.begin(), errors.end());
      return settings;
    }
    const std::uint32_t line = parsed.error().source().begin.line;
    errors.push_back(file_name + ":" + std::to_string(line) + ": " +
                     about_syntax(text, line, parsed.error().description()));
    // Blank the line and parse again, so that all mistakes are reported at once. For a large
    // text that would take too long. Scan again, too: if the line began or ended a string, the
    // parser now sees other keys.
    if (errors.size() == kMaxReportedErrors || text.size() > kMaxConfigFileBytes ||
        !blank_line(readable, line) || scan_toml(readable).problem)
      break;
  }
  failed.errors = std::move(errors);
  return failed;
}

}  // namespace skald::config
