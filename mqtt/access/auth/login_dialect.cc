#include "mqtt/access/auth/login_dialect.h"

#include <utility>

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

}  // namespace skald::auth
