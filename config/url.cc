#include "config/url.h"

#include <curl/curl.h>
#include <libpq-fe.h>

#include <algorithm>
#include <charconv>
#include <memory>

#include "config/base/free_by.h"
#include "config/base/text.h"

namespace skald::config {
namespace {

bool add_host(Url& url, std::string_view host, std::string_view port) {
  Endpoint& added = url.hosts.emplace_back(Endpoint{std::string(host)});
  const char* const end = port.data() + port.size();
  return port.empty() ||
         (std::from_chars(port.data(), end, added.port).ptr == end && added.port != 0);
}

std::optional<Url> parse_by_libcurl(const std::string& text) {
  const std::unique_ptr<CURLU, FreeBy<curl_url_cleanup>> parsed(curl_url());
  if (curl_url_set(parsed.get(), CURLUPART_URL, text.c_str(),
                   CURLU_NON_SUPPORT_SCHEME | CURLU_PATH_AS_IS) != CURLUE_OK)
    return std::nullopt;
  const auto part = [&parsed](CURLUPart which) {
    char* found = nullptr;
    curl_url_get(parsed.get(), which, &found, 0);
    const std::unique_ptr<char, FreeBy<curl_free>> owned(found);
    return std::string(found == nullptr ? "" : found);
  };
  Url url{.user = part(CURLUPART_USER),
          .password = part(CURLUPART_PASSWORD),
          .path = part(CURLUPART_PATH)};
  std::string host = part(CURLUPART_HOST);
  if (host.starts_with('[')) host = host.substr(1, host.size() - 2);
  if (const std::string zone = part(CURLUPART_ZONEID); !zone.empty()) host += "%" + zone;
  if (host.empty() || !add_host(url, host, part(CURLUPART_PORT))) return std::nullopt;
  const std::string query = part(CURLUPART_QUERY);
  for (const std::string_view one : pieces_of(query, '&')) {
    const std::string_view name = one.substr(0, one.find('='));
    url.parameters.emplace_back(name, one.substr(std::min(name.size() + 1, one.size())));
  }
  return url;
}

/// In libpq's lists, an empty entry stands for the default.
std::vector<std::string_view> libpq_entries(std::string_view list) {
  std::vector<std::string_view> entries;
  for (std::size_t comma; (comma = list.find(',')) != list.npos; list.remove_prefix(comma + 1))
    entries.push_back(list.substr(0, comma));
  entries.push_back(list);
  return entries;
}

std::optional<Url> parse_by_libpq(const std::string& text) {
  const std::unique_ptr<PQconninfoOption, FreeBy<PQconninfoFree>> parsed(
      PQconninfoParse(text.c_str(), nullptr));
  if (!parsed) return std::nullopt;
  Url url;
  for (const PQconninfoOption* one = parsed.get(); one->keyword != nullptr; ++one) {
    if (one->val != nullptr) url.parameters.emplace_back(one->keyword, one->val);
  }
  url.user = url.parameter("user").value_or("");
  url.password = url.parameter("password").value_or("");
  const auto list = [&url](const char* name) {
    return libpq_entries(url.parameter(name).value_or(""));
  };
  const auto hosts = list("host"), addresses = list("hostaddr"), ports = list("port");
  // An entry of `hostaddr` takes the place of its host, and a single port serves all hosts.
  for (std::size_t i = 0; i < std::max(hosts.size(), addresses.size()); ++i) {
    const auto entry = [i](const auto& all) { return i < all.size() ? all[i] : ""; };
    if (!add_host(url, entry(addresses).empty() ? entry(hosts) : entry(addresses),
                  ports.size() == 1 ? ports[0] : entry(ports)))
      return std::nullopt;
  }
  return url;
}

std::optional<Url> parse_brokers(std::string_view list) {
  constexpr std::uint16_t kKafkaPort = 9092;
  Url url;
  for (const std::string_view one : pieces_of(list, ',')) {
    const std::optional<Endpoint> broker = parse_endpoint(one, kKafkaPort);
    if (!broker) return std::nullopt;
    url.hosts.push_back(*broker);
  }
  return url.hosts.empty() ? std::nullopt : std::optional(url);
}

}  // namespace

std::optional<std::string_view> Url::parameter(std::string_view name) const {
  for (const auto& [key, value] : parameters) {
    if (key == name) return value;
  }
  return std::nullopt;
}

std::optional<Url> parse_url(const std::string& text) {
  if (text.contains('\0')) return std::nullopt;
  if (text.starts_with("postgresql://") || text.starts_with("postgres://"))
    return parse_by_libpq(text);
  for (const std::string_view scheme : {"kafka://", "kafkas://"}) {
    if (text.starts_with(scheme)) return parse_brokers(text.substr(scheme.size()));
  }
  return parse_by_libcurl(text);
}

std::string percent_encoded(const std::string& text) {
  const std::unique_ptr<char, FreeBy<curl_free>> made(curl_easy_escape(nullptr, text.c_str(), 0));
  return made ? made.get() : "";
}

}  // namespace skald::config
