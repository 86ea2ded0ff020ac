#include "mqtt/access/auth/operator_logins.h"

#include <algorithm>
#include <utility>

#include "config/base/utf8.h"
#include "config/keys.h"
#include "mqtt/access/auth/failure_limiter.h"
#include "mqtt/access/auth/json.h"

namespace skald::auth {

void OperatorLogins::configure(const config::Options& options, TokenRulesRef rules) {
  if (std::exchange(rules_, rules) == rules) return;
  options_ = options.admin;
  const std::string& issuer = options.auth.token_issuer;
  audience_of_devices_ =
      issuer.empty() || issuer == options_.login_issuer ? options.auth.token_audience : "";
  keys_.set_url(options_.login_jwks_url);
  remembered_.clear();
}

Status OperatorLogins::fetched(long status, const std::string& body, std::uint64_t now_ms) {
  if (std::exchange(fetched_, body) != body) remembered_.clear();  // a key may be withdrawn
  return keys_.fetched(status, body, now_ms);
}

/// Returns the reason for a refusal, or null. Requires: the token is verified.
const char* OperatorLogins::read_person(const std::string& token, const Claims& claims,
                                        config::ApiToken& to) const {
  constexpr std::size_t kNameBytesMax = 256;
  const Json json = parse_json(TokenRules::claims_in(token));
  if (!audience_of_devices_.empty() && has_text(member_of(json.get(), "aud"), audience_of_devices_))
    return "the token is also for devices";
  if (claims.tenant && !is_tenant_name(*claims.tenant))
    return "the token's tenant is not a valid name";
  to.expires_s = numeric_date_ms(member_of(json.get(), "exp")) / 1000;
  if (to.expires_s == 0) return "the token has no expiry time (exp)";
  to.name = config::escaped(whole_characters(claims.user, kNameBytesMax));
  to.tenant = claims.tenant.value_or("");
  to.signed_ms = claims.signed_ms;
  const json_t* const held = member_of(json.get(), options_.login_role.c_str());
  for (const config::Role role : {config::Role::operate, config::Role::watch, config::Role::read}) {
    const std::string name(config::name_of(to.role = role));
    const auto gives_it = [&](std::string_view entry) {
      return entry.starts_with(name + " ") && has_text(held, entry.substr(name.size() + 1));
    };
    if (options_.login_groups.empty() ? has_text(held, name)
                                      : std::ranges::any_of(options_.login_groups, gives_it))
      return nullptr;
  }
  return "the token gives no role; see [admin] login_role";
}

bool OperatorLogins::may_check(const std::string& network, std::uint64_t now_ms) {
  if (std::exchange(second_, now_ms / 1000) != now_ms / 1000) checks_.clear();
  const std::uint64_t number = ++last_check_;
  checks_.put(number, {proved_.find(network) ? "proved" : "", network}, number, 1);
  return checks_.find(number) != nullptr;
}

LoginAnswer OperatorLogins::check(const std::string& token, const std::string& hash,
                                  std::string_view address, std::uint64_t now_ms,
                                  std::uint64_t wall_ms) {
  if (remembered_.find(hash)) return {ServiceResult::allow};
  const std::string network = network_of(address);
  if (!may_check(network, now_ms))
    return {ServiceResult::failed,
            "too many tokens to check from this address; try again in a second"};
  const LoginAnswer answer = keys_.check(*rules_, token, now_ms, wall_ms);
  if (answer.result != ServiceResult::allow) return answer;
  config::ApiToken person{.name = {}, .hash = hash, .is_person = true};
  if (const char* why = read_person(token, answer.claims, person))
    return {ServiceResult::deny, why};
  proved_.put(network, {person.tenant, person.name}, true, 1);
  remembered_.put(hash, {person.tenant, person.name}, person, 1);
  return answer;
}

const config::ApiToken* OperatorLogins::find(std::string_view hash) const {
  return remembered_.find(hash);
}

}  // namespace skald::auth
