#include "mqtt/access/auth/login_dialect.h"

#include <utility>

#include "mqtt/access/auth/directory.h"
#include "mqtt/access/auth/hash_fields.h"
#include "mqtt/access/auth/stored_user.h"
#include "mqtt/access/auth/token.h"

namespace skald::auth {

void LoginDialect::translate(codec::Connect& connect, Origin& origin) const {
  std::optional<std::string>& name = connect.user_name;
  if (has_access_tokens && name && !name->empty() && !name->starts_with('?') &&
      connect.password.value_or("").empty())
    connect.password = std::exchange(name, std::nullopt);
  if (const std::size_t end = cuts_user_names && name ? name->find('?') : std::string::npos;
      end != std::string::npos)
    end == 0 ? name.reset() : name->resize(end);
  if (has_keys) origin.certified_by = kByKey;
  if (has_fingerprints && origin.certified_user) {
    name = std::exchange(origin.certified_user, std::nullopt);
    const Result<std::string> print = fingerprint_of_certificate(*name);
    origin.fingerprint = print ? *print : "none";
  } else if (has_access_tokens && !origin.certified_user && !name &&
             !connect.authentication_method && connect.password && !connect.password->empty() &&
             !TokenRules::looks_like_token(*connect.password)) {
    origin.fingerprint = fingerprint_of_access_token(*connect.password);
  }
}

void LoginDialect::hide_secrets(codec::Connect& connect, const Directory& users,
                                bool has_logged_in) const {
  const std::string name = connect.user_name.value_or("");
  const std::string password = std::exchange(connect.password, std::nullopt).value_or("");
  const Claims named = claims_of_login(name);
  const auto user =
      users.resolve(named.tenant.value_or(std::string(kDefaultTenant)), named.user).stored;
  // Nothing is left of a deleted user's token, so the form of the login must tell: a name without a
  // password, or one like a generated secret. Operators need a certificate's fingerprint.
  const bool may_be_secret = !has_logged_in && !user && users.by_login(name) == nullptr &&
                             !(has_fingerprints && fingerprint_of_certificate(name)) &&
                             (password.empty() || !hash_fields::bytes_of_hex(name).empty());
  const auto is_secret = [&](const std::string& text) {
    const bool is_api_token =
        text.starts_with("skald_") && hash_fields::bytes_of_hex(text.substr(6)).size() == 32;
    return text.size() >= kLeastAccessToken &&
           ((text == name && may_be_secret) || text == password || is_api_token ||
            TokenRules::looks_like_token(text) || (user && user->credential().has_secret(text)) ||
            users.by_fingerprint(fingerprint_of_access_token(text)));
  };
  if (is_secret(name)) connect.user_name = kHiddenName;
  if (is_secret(connect.client_id)) connect.client_id = kHiddenName;
}

}  // namespace skald::auth
