// The options of a listener for firmware that was made for other brokers. A plain value.
#pragma once

#include "mqtt/access/auth/authority.h"

namespace skald::auth {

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
  /// Prepares both for examine(); it may be repeated. The user name then is one that logs may show:
  /// never an access token, and the fingerprint of a certificate.
  void translate(codec::Connect& connect, Origin& origin) const;
};

}  // namespace skald::auth
