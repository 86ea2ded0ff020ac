// Interprets mosquitto.conf as a whole: which listeners Mosquitto opens, and which options belong
// to each.
//
// Pure. The rules were tested against Mosquitto 2.0.11 and 2.0.20; those for 2.1 come from its
// source. Some are surprising: a listener option before the first `listener` also opens port 1883.
// Where versions differ, we use the reading that admits fewer clients.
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
#include "config/mosquitto/go_auth.h"

namespace skald::config::mosquitto {

/// Lines by option name. The last line wins, except that the values of repeatable options are
/// joined by spaces.
using LineMap = std::map<std::string, Line, std::less<>>;

struct OldListener {
  std::string place;
  std::uint16_t port = 1883;
  // The address or host name to listen on; empty means all addresses. If the port is 0, this is the
  // path of a Unix socket.
  std::string host;
  LineMap options;       // The listener's own options, plus the broker-wide login options.
  bool implied = false;  // True for a default listener whose port is not set by any `port` line.
  /// A line that only some versions of Mosquitto assign to this listener.
  std::optional<Line> unclear;
  std::optional<GoAuth> go_auth;
};

struct OldBridge {
  std::string place;
  std::string name;
  std::vector<Line> lines;
};

struct OldBroker {
  /// No listener is configured, so Mosquitto 2.0 serves only this machine and needs no login.
  bool local_only = false;
  bool per_listener = false;
  bool may_be_version_1 = true;  // no line needs Mosquitto 2
  /// The lines of plug-ins that are no obstacle to the import. Such a plug-in is either unused, or
  /// was converted to an equivalent option such as `password_file`.
  std::vector<Line> settled;
  // The broker-wide options, except login options, which are copied into each listener.
  LineMap options;
  std::vector<OldListener> listeners;
  std::vector<OldBridge> bridges;
};

/// Groups the lines into broker-wide options, listeners and bridges. `first_version` says that the
/// file is for Mosquitto 1.x, which serves remote clients even without a `listener` line. Fails on
/// invalid or misplaced lines, and on lines that need Mosquitto 2 if `first_version` is set.
Result<OldBroker> understand(const std::vector<Line>& lines, bool first_version);

/// The MQTT protocol levels that the listener accepts, as a subset of "345".
std::string versions_of(const OldListener& listener);
/// Returns the line that sets the option `name`, or null if there is none.
const Line* find_line(const LineMap& lines, std::string_view name);
/// True if `line` is not null and its value is "true" or "1".
bool is_on(const Line* line);

}  // namespace skald::config::mosquitto
