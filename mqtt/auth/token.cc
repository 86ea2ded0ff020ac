#include "mqtt/auth/token.h"

#include <algorithm>

#include "mqtt/auth/base64.h"
#include "mqtt/auth/json.h"

namespace skald::auth {

namespace {

/// The issuer's clock may be ahead of ours by up to this much.
constexpr std::uint64_t kSkewMs = 60'000;

LoginAnswer refused(const char* why) { return {ServiceResult::deny, why}; }

}  // namespace

bool TokenRules::looks_like_token(std::string_view password) {
  // A token's header begins with `{"`, which base64 turns into "eyJ".
  return password.starts_with("eyJ") && std::count(password.begin(), password.end(), '.') == 2;
}

std::string TokenRules::claims_in(std::string_view token) {
  token.remove_prefix(token.find('.') + 1);
  std::string payload(token.substr(0, token.find('.')));
  std::ranges::replace(payload, '-', '+');
  std::ranges::replace(payload, '_', '/');
  return from_base64(payload).value_or("");
}

std::string TokenRules::claimed_tenant(std::string_view token) const {
  const Json json = parse_json(claims_in(token));
  return std::string(text_of(member_of(json.get(), options_.tenant_claim.c_str())));
}

LoginAnswer TokenRules::check(const std::string& token, const KeySet& fetched,
                              std::uint64_t now_ms) const {
  KeySet::Verified verified = (keys_.size() > 0 ? keys_ : fetched).verify(token);
  if (verified.result == ServiceResult::ignore && keys_.size() > 0 && fetched.size() > 0) {
    verified = fetched.verify(token);
  }
  if (verified.result != ServiceResult::allow) return {verified.result, verified.why};
  return read(verified.payload, now_ms);
}

LoginAnswer TokenRules::read(std::string_view payload, std::uint64_t now_ms) const {
  const Json json = parse_json(payload);
  if (!json_is_object(json.get())) return refused("the token holds no claims");
  const auto claim = [&json](const std::string& name) {
    return json_object_get(json.get(), name.c_str());
  };
  if (const json_t* begins = claim("nbf")) {
    if (!json_is_number(begins)) return refused("the token's start time (nbf) is invalid");
    if (numeric_date_ms(begins) > now_ms + kSkewMs) return refused("the token is not valid yet");
  }
  if (!options_.issuer.empty() && text_of(claim("iss")) != options_.issuer) {
    return refused("the token is from another issuer");
  }
  if (!options_.audience.empty() && !has_text(claim("aud"), options_.audience)) {
    return refused("the token is for another audience");
  }
  const std::string user(text_of(claim(options_.user_claim)));
  if (user.empty()) return refused("the token names no user");
  return read_claims(
      {.credential = kByToken, .user = user, .signed_ms = numeric_date_ms(claim("iat"))},
      {.tenant = claim(options_.tenant_claim), .acl = claim("acl"), .end = claim("exp")}, now_ms);
}

}  // namespace skald::auth
