// The options of a listener for firmware that was made for other brokers. A plain value.
#pragma once

#include "mqtt/access/auth/authority.h"

namespace skald::auth {

class Directory;

/// Stands in logs and reports for a name or client id that may be a secret.
inline constexpr const char* kHiddenName = "<hidden>";
/// A shorter access token could be guessed: it has no slow hash, and no name to limit failures by.
inline constexpr std::size_t kLeastAccessToken = 16;

struct LoginDialect {
  bool cuts_user_names : 1 = false;
  bool has_access_tokens : 1 = false;
  bool has_fingerprints : 1 = false;  ///< Origin::certified_user is a certificate's SHA-256
  bool has_keys : 1 = false;          ///< it is the identity of a pre-shared key

  static LoginDialect of(const config::Listener& listener) {
    return {listener.cut_user_names, listener.access_tokens,
            listener.user_from == config::UserFrom::fingerprint,
            listener.user_from == config::UserFrom::psk_identity};
  }
  /// Prepares both for examine(); it may be repeated. An access token becomes the password, and
  /// the fingerprint of a certificate becomes the user name.
  void translate(codec::Connect& connect, Origin& origin) const;
  /// Prepares a refused CONNECT for logs and reports, whatever it was refused for.
  void hide_secrets(codec::Connect& connect, const Directory& users, bool has_logged_in) const;
};

}  // namespace skald::auth
