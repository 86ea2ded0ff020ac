// The plug-ins of Mosquitto 2.1 that do the work of an older option.
//
// Pure. Any other plug-in may decide who gets in, so its listeners are left out.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "config/mosquitto/file.h"

namespace skald::config::mosquitto {

struct Plugin {
  Line line;                    // the one that loads it
  std::string name{};           // for `plugin_use`; empty: it has none
  std::string path{};           // of its library
  std::vector<Line> options{};  // `plugin_opt_*`
};

/// Requires: `line` is `plugin_load`, `plugin`, `auth_plugin` or `global_plugin`.
Plugin plugin_of(const Line& line);

/// The line of `password_file`, `acl_file` or `persistence` that does the same. Absent for another
/// plug-in, and for an option of the first two that is unknown.
std::optional<Line> older_option(const Plugin& plugin);

}  // namespace skald::config::mosquitto
