// Translates the options of the plug-in mosquitto-go-auth into the keys `auth.sql_*`.
//
// Pure. The names, defaults and meanings come from the plug-in's source and README. It admits a
// client, and allows a topic, if any of its backends does. So leaving out the ACL file of its
// backend `files` grants nothing. An unknown option or backend refuses the whole plug-in.
#pragma once

#include <string>
#include <vector>

#include "config/mosquitto/plugin.h"
#include "config/mosquitto/result.h"

namespace skald::config::mosquitto {

struct GoAuth {
  Table keys{"[auth]"};     // independent of the places of the lines, so texts can be compared
  bool has_rights = false;  // false: every user may do everything
  /// One for each line. Those of Rule::guards tell why the plug-in cannot be imported.
  std::vector<Row> rows{};
};

bool is_go_auth(const Plugin& plugin);
GoAuth translate_go_auth(const Plugin& plugin);

}  // namespace skald::config::mosquitto
