// Parses the URLs in the configuration, by the library that also connects to them: libpq for
// PostgreSQL, and libcurl for the others.
//
// Pure. Every decision about a URL's host uses this result, so a check and a connection cannot
// disagree. Only the hiding of secrets works on the text, because it must take malformed URLs too.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "config/endpoint.h"

namespace skald::config {

/// libpq decodes the percent escapes in all parts. In other URLs, only the host is decoded.
struct Url {
  /// Never empty. Port 0: the URL names none. For PostgreSQL, a host may be the path of a socket,
  /// or empty for the default socket.
  std::vector<Endpoint> hosts{};
  std::string user{};
  std::string password{};
  std::string path{};  ///< of HTTP and WebSocket, where it is at least "/"
  /// Those of the query. For PostgreSQL, all options that the URL sets, including `host`.
  std::vector<std::pair<std::string, std::string>> parameters{};

  /// The value of the first parameter with this name.
  std::optional<std::string_view> parameter(std::string_view name) const;
};

/// Returns nullopt for malformed text. A URL of Kafka is a list of endpoints (endpoint.h).
std::optional<Url> parse_url(const std::string& text);

/// Escapes all but the unreserved characters of RFC 3986.
std::string percent_encoded(const std::string& text);

}  // namespace skald::config
