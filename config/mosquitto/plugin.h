// Recognises the plug-ins of Mosquitto 2.1 that are equivalent to an older option, such as
// `password_file`.
//
// Pure. go_auth.h translates one more. Any other plug-in might control access, so listeners that
// use one are not imported.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "config/mosquitto/file.h"

namespace skald::config::mosquitto {

struct Plugin {
  Line line;                    // the line that loads the plug-in
  std::string name{};           // the name that `plugin_use` refers to, or empty
  std::string path{};           // path of the plug-in's library
  std::vector<Line> options{};  // `plugin_opt_*`
};

/// Requires: `line` is `plugin_load`, `plugin`, `auth_plugin` or `global_plugin`.
Plugin plugin_of(const Line& line);

/// The equivalent `password_file`, `acl_file` or `persistence` line. Returns nullopt for other
/// plug-ins, and for a password or ACL plug-in with an unknown option.
std::optional<Line> older_option(const Plugin& plugin);

}  // namespace skald::config::mosquitto
