// Bridges to other brokers: their topics in Mosquitto's syntax, and consistency checks across their
// keys.
//
// Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "config/base/result.h"
#include "config/endpoint.h"
#include "config/options.h"

namespace skald::config {

/// One entry of `topics`: `PATTERN [out|in|both [QOS [LOCAL_PREFIX [REMOTE_PREFIX]]]]`, as in the
/// `topic` lines of mosquitto.conf. `""` stands for no pattern or no prefix.
struct BridgeTopic {
  std::string pattern;
  bool out = true;  // from this node to the other broker
  bool in = false;
  std::optional<std::uint8_t> qos;  // the highest; absent: that of each publish
  std::string local_prefix;
  std::string remote_prefix;

  std::string local_filter() const { return local_prefix + pattern; }
  std::string remote_filter() const { return remote_prefix + pattern; }
  bool operator==(const BridgeTopic&) const = default;
};

/// Parses one entry of `topics`. An error describes the problem, but does not quote the line.
Result<BridgeTopic> parse_bridge_topic(std::string_view line);

/// One entry of `addresses`: `HOST:PORT`, or `ws://HOST:PORT/PATH`, which is `wss://` with TLS.
struct BridgeAddress {
  Endpoint endpoint;
  std::string path{};  ///< empty without WebSocket
};

/// Returns nullopt if the text is malformed, or if its scheme does not agree with `tls`.
std::optional<BridgeAddress> parse_bridge_address(std::string_view text, bool tls);

struct BridgeFault {
  std::size_t bridge = 0;  // index in Options::bridges
  std::string_view key;
  std::string what;
};

/// Returns the inconsistencies among the bridges' settings. Requires: each key is valid by itself.
std::vector<BridgeFault> faults_of_bridges(const Options& options);

}  // namespace skald::config
