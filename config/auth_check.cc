#include "config/auth_check.h"

#include <string_view>
#include <utility>

#include "config/database.h"
#include "config/keys.h"
#include "config/listeners.h"
#include "config/url.h"

namespace skald::config {
namespace {

constexpr std::string_view kAuthSection = "auth";
constexpr std::string_view kPlainHttp = "http://";
constexpr std::string_view kSecureHttp = "https://";

/// Empty for a malformed URL.
std::string host_of(const std::string& text) {
  const std::optional<Url> url = parse_url(text);
  return url ? url->hosts[0].host : "";
}

void check_logins_of_operators(const Loaded& loaded, std::vector<std::string>& errors) {
  const AdminOptions& admin = loaded.options.admin;
  const AuthOptions& auth = loaded.options.auth;
  const auto fail = [&](const char* key, const char* why) {
    errors.push_back(origin_of(loaded.origins, "admin", key) + ": [admin] " + key + ": " + why);
  };
  const std::string& url = admin.login_jwks_url;
  const bool has_keys = !(admin.login_key_file + url).empty();
  if (admin.login_issuer.empty()) {
    if (has_keys) fail(url.empty() ? "login_key_file" : "login_jwks_url", "needs a login_issuer");
    return;
  }
  if (!has_keys) fail("login_issuer", "needs a login_jwks_url or login_key_file");
  if (admin.login_audience.empty()) return fail("login_issuer", "needs a login_audience");
  if (!url.empty() && !url.starts_with(kSecureHttp) &&
      !(url.starts_with(kPlainHttp) && is_loopback(host_of(url))))
    fail("login_jwks_url", "must begin with https://, unless it is on this machine");
  const auto may_equal = [](const std::string& of_devices, const std::string& own) {
    return of_devices.empty() || of_devices == own;
  };
  if (!(auth.token_file + auth.token_jwks_url).empty() &&
      may_equal(auth.token_issuer, admin.login_issuer) &&
      may_equal(auth.token_audience, admin.login_audience))
    fail("login_audience",
         "a device's token could have it; set another one as [auth] token_audience");
  for (const std::string& one : admin.login_groups) {
    if (!one.starts_with("read ") && !one.starts_with("watch ") && !one.starts_with("operate "))
      fail("login_groups", "each is read, watch or operate, a space, and a group");
  }
}

void check_database(const Loaded& loaded, std::vector<std::string>& errors) {
  const AuthOptions& auth = loaded.options.auth;
  const auto fail = [&](const std::string& why) {
    const std::string key = why.substr(0, why.find(':'));
    errors.push_back(origin_of(loaded.origins, kAuthSection, key) + ": [auth] " + why);
  };
  if (!auth.sql_url.empty()) {
    if (const Result<Database> database = database_of(auth); !database)
      fail(database.error().message);
    return;
  }
  if (!auth.sql_login.empty()) fail("sql_login: needs a sql_url");
  if (!auth.sql_rights.empty()) fail("sql_rights: needs a sql_url");
  if (!auth.sql_superuser.empty()) fail("sql_superuser: needs a sql_url");
}

}  // namespace

void check_auth(Loaded& loaded, std::vector<std::string>& errors) {
  check_database(loaded, errors);
  check_logins_of_operators(loaded, errors);
  const AuthOptions& auth = loaded.options.auth;
  // Name the key without its value, which may hold a password.
  const auto place = [&loaded](std::string_view key) {
    return origin_of(loaded.origins, kAuthSection, key) + ": [auth] " + std::string(key);
  };
  const std::pair<std::string_view, const std::string&> urls[] = {
      {"http_url", auth.http_url},
      {"http_rights_url", auth.http_rights_url},
      {"token_jwks_url", auth.token_jwks_url}};
  for (const auto& [key, url] : urls) {
    if (url.empty()) continue;
    const bool plain = url.starts_with(kPlainHttp);
    if ((!plain && !url.starts_with(kSecureHttp)) || host_of(url).empty()) {
      errors.push_back(place(key) + ": must be an address like https://auth.example.org/mqtt");
      continue;
    }
    const std::string host(host_of(url));
    if (!plain || host == kLocalhost || is_loopback(host)) continue;
    if (key == "http_url") {
      loaded.warnings.push_back(place(key) + ": passwords go to " + host +
                                " without encryption; use https://");
    } else if (key == "token_jwks_url") {
      loaded.warnings.push_back(place(key) + ": anybody on the way to " + host +
                                " can replace the keys; use https://");
    }
  }
  if (!auth.token_jwks_url.empty() && auth.token_audience.empty() && !auth.token_any_audience) {
    loaded.warnings.push_back(
        place("token_jwks_url") +
        ": most issuers name an audience, and level 5 refuses such tokens; set token_audience");
  }
  for (const Listener& listener : loaded.options.listeners) {
    const bool any_page = has_websocket(listener.protocol) && listener.origins.empty();
    const bool is_open = !is_loopback(listener.bind) || listener.proxy || listener.forwarded_for;
    if (listener.anonymous != Anonymous::unrestricted || (!is_open && !any_page)) continue;
    loaded.warnings.push_back(
        "[[listener]] anonymous = \"unrestricted\" on port " + std::to_string(listener.port) +
        ": " +
        (is_open ? "clients of other machines" : "pages of any web site in a local browser") +
        " may do everything there without a login; " +
        (is_open ? "bind it to localhost" : "set origins"));
  }
  for (const std::string& header : auth.http_headers) {
    if (!header.contains(':') || header.starts_with(':')) {
      errors.push_back(place("http_headers") + ": each must be \"Name: value\"");
    }
  }
}

}  // namespace skald::config
