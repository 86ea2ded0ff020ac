#include "mqtt/access/auth/login_answer.h"

#include <algorithm>
#include <string>
#include <utility>

#include "mqtt/access/auth/given_rules.h"
#include "mqtt/access/auth/json.h"

namespace skald::auth {

std::uint64_t numeric_date_ms(const json_t* seconds) {
  constexpr double kEndOfTime = 1e11;  // the year 5138
  const double value = json_number_value(seconds);
  return value >= 1 ? static_cast<std::uint64_t>(std::min(value, kEndOfTime) * 1000) : 0;
}

LoginAnswer read_claims(Claims claims, const JsonClaims& json, std::uint64_t now_ms) {
  // A non-string value gives an empty name, which make_identity() rejects.
  if (json.tenant != nullptr) claims.tenant = std::string(text_of(json.tenant));
  if (json_is_null(json.acl)) {
    claims.rules = std::make_shared<const GivenRules>();
  } else if (json.acl != nullptr) {
    Result<GivenRulesRef> rules = read_given_rules(json.acl);
    if (!rules) return {ServiceResult::deny, "the permissions of the login (acl) cannot be read"};
    claims.rules = std::move(*rules);
  }
  if (json.end != nullptr) {
    const std::uint64_t end_ms = numeric_date_ms(json.end);
    if (end_ms == 0) return {ServiceResult::deny, "the login's expiry time is invalid"};
    if (end_ms <= now_ms) {
      const bool is_token = claims.credential == kByToken;
      return {ServiceResult::deny, is_token ? "the token has expired" : "the login has expired"};
    }
    claims.lasts_ms = end_ms - now_ms;
  }
  return {.result = ServiceResult::allow, .claims = std::move(claims)};
}

}  // namespace skald::auth
