// Turns an interpreted mosquitto.conf into skald.toml.
//
// Pure. The result never grants more access than the original, provided that Request::first_version
// is right. A listener or bridge whose protection has no counterpart in Skald is left out. If no
// listener remains, the translation fails.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "config/base/result.h"
#include "config/mosquitto/broker.h"
#include "config/mosquitto/result.h"

namespace skald::config::mosquitto {

struct Request {
  bool first_version = false;  // the file was written for Mosquitto 1.x
  /// The data directory for skald.toml. If this is empty and Mosquitto had persistence on,
  /// /var/lib/skald is used.
  std::string data_dir{};
  /// The numeric address of a host name; empty if it has none.
  std::function<std::string(const std::string& host)> resolve{};
  /// Returns a file that holds the server's certificate and its intermediate certificates. This is
  /// needed because Mosquitto also looks for intermediates in its `cafile`. An error tells the
  /// operator what to do.
  std::function<Result<std::string>(const std::string& certificate, const std::string& authority)>
      chain{};
};

struct Translation {
  std::string toml;
  std::vector<Row> rows;
};

/// Fails if no listener could be imported, or if a value is malformed.
Result<Translation> translate(const OldBroker& broker, const Request& request);

}  // namespace skald::config::mosquitto
