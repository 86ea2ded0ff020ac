// Makes Options from a file, the environment and the command line; later sources win.
//
// Pure: takes text, returns values or errors; config/file.h reads the file. Never throws. All
// errors are reported at once, one per line, each with its origin (file and line, variable, flag),
// the key, the value and what is allowed. An unknown key is an error that suggests the most similar
// known key.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "config/base/result.h"
#include "config/definition.h"
#include "config/keys.h"
#include "config/options.h"
#include "config/own_settings.h"

namespace skald::config {

struct ConfigFile {
  std::string name;
  std::string text;
};

/// A flag of the command line that stands for a key.
struct Override {
  std::string flag;  // the flag's name for errors and --print-config, such as "--data"
  std::string section;
  std::string key;
  std::string value;
};

struct LoadRequest {
  std::optional<ConfigFile> file;
  /// The whole environment. SKALD_<SECTION>__<KEY> sets a key; for [store.dist] that is
  /// SKALD_STORE__DIST__<KEY>. BifroMQ's own names work, too. Other variables are ignored.
  std::vector<std::pair<std::string, std::string>> environment;
  std::vector<Override> overrides;
  /// The value of `--port`, which replaces all listeners by one on localhost.
  std::optional<std::string> port;
};

/// Maps a key, such as "section.key" or "listener[0].key", to the place where it was set. Keys that
/// are not in the map have their default value.
using Origins = std::map<std::string, std::string>;

struct Loaded {
  Options options;
  Origins origins;
  /// Warnings for the operator about settings that are risky or have no effect, one line each.
  std::vector<std::string> warnings;
};

Result<Loaded> load(const LoadRequest& request);

struct DefinitionsFile {
  Definitions definitions;              ///< unlike other defaults, `paused = false` is kept
  std::set<std::string_view> sections;  ///< theirs, and those that are empty, as in `sink = []`
  std::string left_out{};               ///< names the settings of a node that the file has, too
  /// The own_changes() in those sections. With `[node]` or `[[listener]]` it is the whole file of a
  /// node, so a missing section counts, too.
  std::vector<std::string> own_changes{};
};
/// Checks each key only by itself.
Result<DefinitionsFile> load_definitions(const ConfigFile& file, const Running& running);
/// Writes `value` to the field if the key allows it.
bool set_field(const Key& key, const Field& field, const DefinitionValue& value);

/// The data directory of a node whose configuration has none, and the advice if that is unusable.
std::string default_data_dir(std::string_view node_name);
inline constexpr const char* kDataDirAdvice =
    "add `data_dir = \"DIRECTORY\"` to [node], or `data_dir = \"\"` to keep everything in memory "
    "(--data, --memory)";

/// Returns `node.data_dir` of a configuration that may have errors elsewhere; empty if unset.
std::string find_data_dir(std::string_view file_text,
                          const std::vector<std::pair<std::string, std::string>>& environment);

/// Prints the effective configuration as TOML, with the origin of each value. Loading the output
/// gives the same Options, except that secrets are hidden (config/secret.h).
std::string print_config(const Loaded& loaded);

/// Returns the place where the key was set, such as "node.toml:12", or "default".
std::string origin_of(const Origins& origins, std::string_view section, std::string_view key,
                      std::size_t listener = 0);

/// The key's name in Origins: "mqtt.max_inflight" or "listener[0].port".
std::string path_of(std::string_view section, std::string_view key, std::size_t listener);

}  // namespace skald::config
