#include "actors/api/page.h"

#include <algorithm>
#include <memory>
#include <string>

namespace skald::api {

namespace {

/// The page's Content Security Policy. It forbids inline code and resources from other hosts, and
/// keeps scripts from inserting strings as HTML.
constexpr const char* kPolicy =
    "Content-Security-Policy: default-src 'none'; script-src 'self'; style-src 'self'; "
    "img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; "
    "frame-ancestors 'none'; require-trusted-types-for 'script'\r\n"
    "Referrer-Policy: no-referrer\r\n"
    "Cross-Origin-Opener-Policy: same-origin\r\n"
    "Cross-Origin-Resource-Policy: same-origin\r\n";

const char* type_of(std::string_view path) {
  if (path.ends_with(".html")) return "text/html; charset=utf-8";
  if (path.ends_with(".css")) return "text/css; charset=utf-8";
  if (path.ends_with(".svg")) return "image/svg+xml";
  if (path.ends_with(".txt")) return "text/plain; charset=utf-8";
  return "text/javascript; charset=utf-8";
}

}  // namespace

std::optional<actors::http::Response> page_response(std::string_view path) {
  if (path == "/") path = "/index.html";
  const auto found = std::ranges::find(page_files(), path, &PageFile::path);
  if (found == page_files().end()) return std::nullopt;
  return actors::http::Response{.type = type_of(path),
                                .text = std::make_shared<const std::string>(found->text),
                                .headers = kPolicy};
}

}  // namespace skald::api
