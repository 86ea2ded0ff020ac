// Lets the pages of listed origins call the HTTP API (CORS, in the Fetch standard). Pure.
//
// It never allows credentials, so a browser adds no cookie or client certificate: such a page needs
// a token of its own. ApiHandler refuses a proxy's login from any other site, listed or not.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "mqtt/operations/api/exchange.h"

namespace skald::api {

struct CrossOrigin {
  std::vector<std::string> origins;  ///< `admin.origins`

  /// The headers that any response to this request gets, with their line breaks.
  std::string headers_for(const Request& request) const;
  /// The response, if this is a browser's question before a call. That needs no token.
  std::optional<Response> preflight(const Request& request) const;
};

}  // namespace skald::api
