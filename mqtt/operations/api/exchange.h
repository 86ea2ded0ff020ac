// A request to the node's HTTP server, and the response. Plain values.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "config/base/text.h"

namespace skald::api {

/// A body of this type is the parameter `payload`.
inline constexpr char kBytesType[] = "application/octet-stream";

struct Request {
  std::string method;
  std::string path;   ///< the URL path without the query, not decoded
  std::string query;  ///< the text after the question mark
  std::string authorization;
  std::string content_type;
  std::string body;
  std::string from{};  ///< the peer's numeric address
  std::vector<std::pair<std::string, std::string>> headers{};
  bool is_exposed = false;  ///< it has come from another machine, in clear text

  /// Empty if it is missing.
  std::string_view header(std::string_view name) const {
    for (const auto& [key, value] : headers) {
      if (equal_ignoring_case(key, name)) return value;
    }
    return {};
  }
};

struct Response {
  int status = 200;
  std::string type = "text/plain; version=0.0.4; charset=utf-8";  ///< as Prometheus wants it
  std::shared_ptr<const std::string> text;
  std::string headers{};  ///< extra headers, each with its line break
};

}  // namespace skald::api
