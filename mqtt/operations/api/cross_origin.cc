#include "mqtt/operations/api/cross_origin.h"

#include <algorithm>

#include "mqtt/operations/api/api_handler.h"

namespace skald::api {

std::string CrossOrigin::headers_for(const Request& request) const {
  if (origins.empty() || !request.path.starts_with(kRoot)) return {};
  const auto listed = std::ranges::find(origins, request.header("Origin"));
  if (listed == origins.end()) return "Vary: Origin\r\n";
  return "Vary: Origin\r\nAccess-Control-Allow-Origin: " + *listed +
         "\r\nAccess-Control-Expose-Headers: Skald-Next, Skald-Role, Skald-Tenant\r\n";
}

std::optional<Response> CrossOrigin::preflight(const Request& request) const {
  if (request.method != "OPTIONS" || !request.path.starts_with(kRoot) ||
      request.header("Access-Control-Request-Method").empty())
    return std::nullopt;
  if (std::ranges::count(origins, request.header("Origin")) == 0)
    return error_response(403, "forbidden",
                          "[admin] origins does not list the origin of this page");
  return Response{.text = std::make_shared<const std::string>(),
                  .headers =
                      "Access-Control-Allow-Methods: GET, POST\r\n"
                      "Access-Control-Allow-Headers: Authorization, Content-Type\r\n"
                      "Access-Control-Max-Age: 600\r\n"};
}

}  // namespace skald::api
