// What the lines of mosquitto.conf mean together: the listeners that Mosquitto opens, and which
// option belongs to which of them.
//
// Pure. The rules were tried with Mosquitto 2.0.11 and 2.0.20, also the surprising ones: an option
// of a listener that stands before the first `listener` opens port 1883 as well. Those of 2.1 are
// from its source. Where versions differ, the reading that lets fewer clients in counts.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "config/base/result.h"
#include "config/mosquitto/file.h"

namespace skald::config::mosquitto {

/// By name. The last line of a name counts; those that may be repeated are joined by spaces.
using LineMap = std::map<std::string, Line, std::less<>>;

struct OldListener {
  std::string place;
  std::uint16_t port = 1883;
  std::string host;      // an address, a name, or with port 0 the path of a socket; empty: all
  LineMap options;       // with those for logins, whichever level has them
  bool implied = false;  // no `listener` line asks for it
  /// A line that one version of Mosquitto gives to this listener, and another one does not.
  std::optional<Line> unclear;
};

struct OldBridge {
  std::string place;
  std::string name;
  std::vector<Line> lines;
};

struct OldBroker {
  /// Nothing asks for a listener: Mosquitto 2.0 serves this machine only, and lets anybody in.
  bool local_only = false;
  bool per_listener = false;
  bool may_be_version_1 = true;  // no line needs a newer one
  /// Lines about plug-ins that no listener uses, or that have become an older option.
  std::vector<Line> settled;
  LineMap options;  // of the broker; those of logins are in the listeners
  std::vector<OldListener> listeners;
  std::vector<OldBridge> bridges;
};

/// `first_version`: the file was written for 1.x, which served everybody without any `listener`.
/// Fails if the file shows otherwise.
Result<OldBroker> understand(const std::vector<Line>& lines, bool first_version);

/// The versions of MQTT that the listener takes: of "345", the digits of their protocol levels.
std::string versions_of(const OldListener& listener);
/// The option, or null.
const Line* find_line(const LineMap& lines, std::string_view name);
/// True for "true" and "1", false for "false" and "0"; Mosquitto refuses anything else.
bool is_on(const Line* line);

}  // namespace skald::config::mosquitto
