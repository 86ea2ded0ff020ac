// Messages to the authenticator and its helpers, and their verdicts.
#pragma once

#include <caf/actor_addr.hpp>
#include <string>

#include "mqtt/access/auth/login_scheduler.h"
#include "mqtt/broker/interface/messages.h"

namespace skald::actors {

using broker::ClientLeft;
using broker::CredentialVerdict;
using broker::LoginVerdict;
using broker::RightsResponse;
using broker::ServiceQuestion;
using broker::TokenCheck;

/// Loop actor -> authenticator -> hasher: verify a password. The login's id is `loop << 48 |
/// token`, where the token identifies the login within the asking loop.
struct Credentials {
  auth::Login login;
};
struct HashDone {
  auth::Login login;
  auth::PasswordHash::Match match = auth::PasswordHash::Match::failed;
};

/// Database reader -> authenticator: the result of the lookup in a Credentials message.
struct LookupDone {
  auth::Login login;
  auth::LookupResultRef found;
};
/// Authenticator -> itself, each second while a database is configured.
struct WatchDatabase {};

/// HTTP client -> authenticator: the service's answer about a login.
struct LoginResponse {
  auth::Login login;
  auth::LoginAnswer answer;
};

/// Authenticator -> token checker: check this token, and send the LoginVerdict to `requester`.
struct TokenPassed {
  TokenCheck check;
  caf::actor_addr requester;
};

/// HTTP client -> token checker: the response to a request for the keys at `auth.token_jwks_url`.
struct KeysFetched {
  long status = 0;
  std::string body;
};

}  // namespace skald::actors
