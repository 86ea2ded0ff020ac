// Turns an understood mosquitto.conf into skald.toml.
//
// Pure. The result is never more open than the original: a listener or bridge whose protection has
// no counterpart here is left out, and if no listener remains there is no result. No field of the
// request gives up a protection.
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
  /// Empty: /var/lib/skald if Mosquitto kept its state, otherwise none.
  std::string data_dir{};
  /// The numeric address of a host name; empty if it has none.
  std::function<std::string(const std::string& host)> resolve{};
  /// The file that holds the server's certificate with those that lead to its authority. Mosquitto
  /// takes them from its `cafile`, too. An error says what is to be done.
  std::function<Result<std::string>(const std::string& certificate, const std::string& authority)>
      chain{};
};

struct Translation {
  std::string toml;
  std::vector<Row> rows;
};

/// Fails if no listener could be taken, or if a value is malformed.
Result<Translation> translate(const OldBroker& broker, const Request& request);

}  // namespace skald::config::mosquitto
