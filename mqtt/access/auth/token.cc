#include "mqtt/access/auth/token.h"

#include <algorithm>

#include "mqtt/access/auth/base64.h"
#include "mqtt/access/auth/json.h"
#include "mqtt/access/auth/stored_user.h"

namespace skald::auth {

namespace {

/// The issuer's clock may be ahead of ours by up to this much.
constexpr std::uint64_t kSkewMs = 60'000;

LoginAnswer refused(const char* why) { return {ServiceResult::deny, why}; }

std::uint64_t digest_of_name(std::string_view name) {
  return std::hash<std::string>{}(digest_of(name));
}

}  // namespace

TokenRules::TokenRules(KeySet keys, Options options)
    : keys_(std::move(keys)),
      options_(std::move(options)),
      issuer_(digest_of_name(options_.issuer)),
      audience_(digest_of_name(options_.audience)) {}

bool TokenRules::looks_like_token(std::string_view password) {
  // Most headers begin with `{"`, which base64 turns into "eyJ". Those count even if damaged.
  return std::ranges::count(password, '.') == 2 &&
         (password.starts_with("eyJ") || member_of(header_of_token(password).get(), "alg"));
}

std::string TokenRules::claims_in(std::string_view token) {
  token.remove_prefix(token.find('.') + 1);
  return from_base64url(std::string(token.substr(0, token.find('.')))).value_or("");
}

std::string TokenRules::claimed_tenant(std::string_view token) const {
  const Json json = parse_json(claims_in(token));
  return std::string(text_of(member_of(json.get(), options_.tenant_claim.c_str())));
}

LoginAnswer TokenRules::check(const std::string& token, const KeySet& fetched,
                              std::uint64_t now_ms) const {
  KeySet::Verified verified = (keys_.size() > 0 ? keys_ : fetched).verify(token);
  if (verified.result != ServiceResult::allow && keys_.size() > 0 && fetched.size() > 0) {
    verified = fetched.verify(token);
  }
  if (verified.result != ServiceResult::allow) return {verified.result, verified.why};
  return read(verified, now_ms);
}

const char* TokenRules::why_foreign(const TokenOrigin& token) const {
  if (!options_.issuer.empty() && token.issuer != issuer_)
    return "the token is from another issuer";
  if (!options_.audience.empty() && std::ranges::count(token.audiences, audience_) == 0)
    return "the token is for another audience";
  return nullptr;
}

const char* TokenRules::why_untrusted(const TokenOrigin& token,
                                      const std::optional<KeyDigests>& fetched) const {
  const bool may_be_fetched =
      options_.fetches_keys && (!fetched || std::ranges::contains(*fetched, token.key));
  return may_be_fetched || std::ranges::count(keys_.digests(), token.key) > 0
             ? why_foreign(token)
             : "the token's key is withdrawn";
}

bool TokenRules::lacks_audience(const TokenOrigin& token) const {
  return options_.audience.empty() && !options_.takes_any_audience && !token.audiences.empty();
}

LoginAnswer TokenRules::read(const KeySet::Verified& verified, std::uint64_t now_ms) const {
  const Json json = parse_json(verified.payload);
  if (!json_is_object(json.get())) return refused("the token holds no claims");
  const auto claim = [&json](const std::string& name) {
    return json_object_get(json.get(), name.c_str());
  };
  if (const json_t* begins = claim("nbf")) {
    if (!json_is_number(begins)) return refused("the token's start time (nbf) is invalid");
    if (numeric_date_ms(begins) > now_ms + kSkewMs) return refused("the token is not valid yet");
  }
  const auto origin = std::make_shared<TokenOrigin>(
      TokenOrigin{verified.key, digest_of_name(text_of(claim("iss")))});
  const json_t* const audiences = claim("aud");
  // Any other value than a text counts as the empty one, so even an empty list is not absent.
  if (audiences != nullptr) origin->audiences.push_back(digest_of_name(text_of(audiences)));
  for (std::size_t i = 0; i < json_array_size(audiences); ++i)
    origin->audiences.push_back(digest_of_name(text_of(json_array_get(audiences, i))));
  if (const char* why = why_foreign(*origin)) return refused(why);
  const std::string user(text_of(claim(options_.user_claim)));
  if (user.empty()) return refused("the token names no user");
  return read_claims(
      {.credential = kByToken,
       .user = user,
       .signed_ms = numeric_date_ms(claim("iat")),
       .token = origin},
      {.tenant = claim(options_.tenant_claim), .acl = claim("acl"), .end = claim("exp")}, now_ms);
}

}  // namespace skald::auth
