#include "mqtt/access/auth/admission.h"

namespace skald::auth {

namespace {

/// Looks the login up among the users that were added at run time. If the password is the user's
/// generated secret, the client is admitted. If the user has a password hash, it is put into
/// `result` for verification. In all other cases, `result` is unchanged.
void examine_stored(const Directory& directory, const codec::Connect& connect, Admission& result) {
  Result<Identity> identity = make_identity(claims_of_login(*connect.user_name));
  if (!identity) return;
  const std::optional<StoredUser> user = directory.resolve(identity->tenant, identity->user).stored;
  if (!user) return;
  Credential credential = user->credential();
  if (user->old_until_ms != 0 && !credential.has_secret(*connect.password) &&
      (user->old.has_secret(*connect.password) || !user->old.hash.empty()))
    credential = user->old;
  if (credential.has_secret(*connect.password)) {
    result.outcome = Admission::Outcome::admit;
  } else if (Result<PasswordHash> hash = PasswordHash::parse(credential.hash)) {
    result.password = std::move(*hash);
  } else {
    return;
  }
  identity->credential = credential_of(credential);
  result.identity = std::make_shared<const Identity>(std::move(*identity));
}

bool is_for_database(const Directory& directory, const codec::Connect& connect) {
  if (!directory.has_database_logins() || connect.password.value_or("").empty()) return false;
  if (!connect.user_name) return !directory.database()->login.has(config::Query::username);
  if (const Account* account = directory.by_login(*connect.user_name))
    return !directory.resolve(account->identity->tenant, account->identity->user).hides_row;
  const Claims named = claims_of_login(*connect.user_name);
  return !directory.resolve(named.tenant.value_or(std::string(kDefaultTenant)), named.user)
              .hides_row;
}

bool brings_access_token(const Directory& directory, const codec::Connect& connect) {
  return connect.user_name && connect.password.value_or("").empty() &&
         directory.by_fingerprint(fingerprint_of_access_token(*connect.user_name));
}
constexpr const char* kWrongListener =
    "its user name is an access token, but the listener lacks access_tokens = true";

}  // namespace

Admission examine(const Directory& directory, const codec::Connect& connect, const Origin& origin,
                  bool asked) {
  Admission result;
  if (!origin.fingerprint.empty()) {
    if (!origin.tenant.empty())
      result.identity =
          directory.by_fingerprint(confined_fingerprint(origin.fingerprint, origin.tenant));
    if (result.identity == nullptr) result.identity = directory.by_fingerprint(origin.fingerprint);
    if (result.identity != nullptr) result.outcome = Admission::Outcome::admit;
    result.why = certificate_in(origin.fingerprint).empty()
                     ? "no user has this access token"
                     : "no user has the certificate with this SHA-256";
    return result;
  }
  if (origin.certified_user || origin.anonymous == config::Anonymous::unrestricted) {
    result.identity = origin.certified_user ? directory.identify({.credential = origin.certified_by,
                                                                  .user = *origin.certified_user,
                                                                  .signed_ms = origin.certified_ms})
                                            : directory.unrestricted();
    if (origin.certified_user == "")
      result.why = "its certificate has no name for user_from, or common names in an unclear order";
    if (result.identity != nullptr) result.outcome = Admission::Outcome::admit;
    return result;
  }
  if (origin.anonymous == config::Anonymous::always) {
    result.outcome = Admission::Outcome::admit;
    result.identity = directory.anonymous();
    return result;
  }
  if (directory.tokens() && connect.password && TokenRules::looks_like_token(*connect.password)) {
    result.outcome = Admission::Outcome::check_token;
    return result;
  }
  if (brings_access_token(directory, connect))
    return {.reason = codec::ReasonCode::bad_user_name_or_password, .why = kWrongListener};
  if (directory.has_login_service() && !asked) {
    result.outcome = Admission::Outcome::ask_service;
    return result;
  }
  result.may_look_up = is_for_database(directory, connect);
  if (result.may_look_up && !directory.by_login(connect.user_name.value_or(""))) {
    result.outcome = Admission::Outcome::look_up;
    return result;
  }
  const bool named = connect.user_name.has_value();
  if (!directory.is_guarded() || !named) {
    // The client is anonymous, even if it sent a password without a user name (possible in v5).
    const bool here = origin.anonymous == config::Anonymous::allow;
    if (!here && !directory.admits_anonymous(origin.loopback)) return result;
    result.outcome = Admission::Outcome::admit;
    result.identity = directory.anonymous();
    return result;
  }
  result.reason = codec::ReasonCode::bad_user_name_or_password;
  // Always refuse a missing or empty password, even if the account's password really is empty. All
  // names are treated alike, so the quick refusal does not reveal which names exist.
  const bool proves = connect.password && !connect.password->empty();
  if (!proves || directory.size() == 0) return result;
  result.outcome = Admission::Outcome::verify;
  if (const Account* account = directory.by_login(*connect.user_name)) {
    result.password = account->password;
    result.identity = account->identity;
  } else {
    examine_stored(directory, connect, result);
  }
  result.known = result.identity != nullptr;
  if (!result.known) result.password = directory.decoy_hash(*connect.user_name);
  return result;
}

}  // namespace skald::auth
