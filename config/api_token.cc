#include "config/api_token.h"

#include <algorithm>
#include <charconv>

#include "config/accounts.h"
#include "config/base/duration.h"
#include "config/base/text.h"
#include "config/filters.h"
#include "config/keys.h"

namespace skald::config {

namespace {

constexpr std::size_t kNameMax = 64;
constexpr std::size_t kHashDigits = 64;
constexpr std::size_t kTopicsBytesMax = 1024;
constexpr std::string_view kTenantIs = "tenant=";
constexpr std::string_view kExpiresAt = "expires=";
constexpr std::string_view kTopicsAre = "topics=";

/// Returns the text before the first space, and removes both from `rest`.
std::string_view take_word(std::string_view& rest) {
  const std::string_view word = rest.substr(0, rest.find(' '));
  rest.remove_prefix(std::min(rest.size(), word.size() + 1));
  return word;
}

bool is_plain(char c) { return c > ' ' && c < 0x7f; }
bool is_digit(char c) { return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f'); }

Status check_token_tenant(std::string_view tenant) {
  if (is_tenant_key(tenant)) return {};
  return Error{quoted(tenant) + " is not a tenant's name"};
}

Status read_restrictions(std::string_view rest, ApiToken& to) {
  if (rest.starts_with(kTenantIs)) {
    to.tenant = take_word(rest).substr(kTenantIs.size());
    SKALD_RETURN_IF_ERROR(check_token_tenant(to.tenant));
  }
  if (rest.starts_with(kExpiresAt)) {
    const std::string_view time = take_word(rest).substr(kExpiresAt.size());
    if (std::from_chars(time.begin(), time.end(), to.expires_s).ptr != time.end() ||
        to.expires_s == 0 || time.size() > 11)
      return Error{"expires= takes seconds since 1970"};
  }
  if (rest.empty()) {
    if (has_topics(to.role)) to.topics = {"#"};
    return {};
  }
  // A filter may have spaces, so a misplaced tenant would otherwise pass for a part of one.
  if (!rest.starts_with(kTopicsAre) || rest.contains(" tenant=") || rest.contains(" expires="))
    return Error{
        "only tenant=TENANT, expires=SECONDS and topics=FILTERS may follow the hash, in this "
        "order"};
  if (!has_topics(to.role)) return Error{"only the roles publish and send can have topics"};
  rest.remove_prefix(kTopicsAre.size());
  if (rest.contains("${") || (to.role == Role::send && rest.contains("%c")))
    return Error{"the topics of a token have no placeholders"};
  if (rest.size() > kTopicsBytesMax) return Error{"the topics have more than 1024 bytes"};
  for (std::size_t begin = 0, end = 0; begin <= rest.size(); begin = end + 1) {
    end = std::min(rest.find(',', begin), rest.size());
    const std::string& filter = to.topics.emplace_back(trimmed(rest.substr(begin, end - begin)));
    if (const std::string problem = filter_problem(filter); !problem.empty())
      return Error{"the filter " + config::quoted(filter) + " " + problem};
  }
  return {};
}

}  // namespace

Result<ApiToken> read_api_token(std::string_view entry) {
  std::string_view rest = entry;
  const std::string_view name = take_word(rest);
  const std::string_view role = take_word(rest);
  const bool is_name =
      !name.empty() && name.size() <= kNameMax && std::ranges::all_of(name, is_plain);
  if (!is_name) return Error{"must begin with a name without spaces"};
  const auto named = std::ranges::find(kRoleNames, role);
  if (named == kRoleNames.end()) {
    return Error{"the role of \"" + std::string(name) +
                 "\" must be read, watch, operate, publish or send"};
  }
  const std::string_view hash = take_word(rest);
  if (hash.size() != kHashDigits || !std::ranges::all_of(hash, is_digit)) {
    return Error{"\"" + std::string(name) + "\" needs the hash that `skald token` prints"};
  }
  ApiToken token{std::string(name), static_cast<Role>(named - kRoleNames.begin()),
                 std::string(hash)};
  const Status restricted = read_restrictions(rest, token);
  if (!restricted) return Error{quoted(name) + ": " + restricted.error().message};
  return token;
}

Result<std::string> restrictions_text(const std::string& tenant, const std::string& topics,
                                      const std::string& lasts, std::uint64_t wall_ms) {
  std::string text;
  if (!tenant.empty()) {
    SKALD_RETURN_IF_ERROR(check_token_tenant(tenant));
    text.append(" ").append(kTenantIs).append(tenant);
  }
  if (!lasts.empty()) {
    const std::uint32_t seconds = seconds_in(lasts).value_or(0);
    if (seconds == 0)
      return Error{"expires: " + config::quoted(lasts) + " is not a time like 15m, 24h or 90d"};
    text.append(" ").append(kExpiresAt).append(std::to_string((wall_ms + 999) / 1000 + seconds));
  }
  if (!topics.empty()) text.append(" ").append(kTopicsAre).append(topics);
  return text;
}

}  // namespace skald::config
