#include "actors/api/page.h"

#include <map>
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

std::optional<Response> page_response(std::string_view path) {
  if (path == "/") path = "/index.html";
  // All responses share one copy, because peers without a token may leave them unread.
  static const auto kTexts = [] {
    std::map<std::string_view, std::shared_ptr<const std::string>> texts;
    for (const PageFile& file : page_files())
      texts[file.path] = std::make_shared<const std::string>(file.text);
    return texts;
  }();
  const auto found = kTexts.find(path);
  if (found == kTexts.end()) return std::nullopt;
  return Response{.type = type_of(path), .text = found->second, .headers = kPolicy};
}

}  // namespace skald::api
