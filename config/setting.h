// A raw, unvalidated value for one configuration key. The parser of each configuration source
// passes these to config::load.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace skald::config {

/// A value from the environment or the command line. The type of the key decides how it is read.
struct Untyped {
  std::string text;
};
/// A TOML value whose type is not valid for any key.
struct Unusable {
  std::string shown;
};
/// A TOML array of strings.
using StringList = std::vector<std::string>;
using SettingValue = std::variant<std::int64_t, bool, std::string, Untyped, Unusable, StringList>;

struct Setting {
  std::string origin;  // "node.toml:12"
  std::string section;
  std::string name;
  /// Index of the table among those of its section, such as `[[listener]]` or `[tenant.<name>]`.
  std::size_t listener = 0;
  SettingValue value;
  std::uint32_t line = 0;  // line in a file; errors are reported in this order
};

struct Settings {
  std::vector<Setting> all;
  /// Number of `[[listener]]` tables; 0 if the source does not mention listeners.
  std::size_t listeners = 0;
  /// File and line of each table, for the sections of each_named_section().
  std::map<std::string_view, std::vector<std::string>> places;
  std::vector<std::string> users;    // file and line of each `[[user]]`
  std::vector<std::string> tenants;  // the name of each `[tenant.<name>]`
  std::vector<std::string> errors;
};

/// Parses a TOML file. Syntax errors and values that cannot be a setting are reported in the
/// result's `errors`. A text for `apply` may have any number of queues, streams and roles. Defined
/// in config/toml_file.cc.
Settings read_toml(const std::string& file_name, const std::string& text, bool is_set_up = false);

}  // namespace skald::config
