// Evaluates the name and password of a CONNECT, before any hash is computed.
//
// This runs on the event loop, so it is cheap and does no I/O. Only Outcome::verify leads to the
// slow password check. For an unknown name, the password is checked against another account's hash,
// so that timing does not reveal which names exist. A user with a generated secret is admitted at
// once if the secret is right, and is otherwise treated like an unknown name.
#pragma once

#include <string_view>

#include "mqtt/access/auth/authority.h"
#include "mqtt/access/auth/directory.h"

namespace skald::auth {

struct Admission {
  enum class Outcome : std::uint8_t { refuse, admit, verify, check_token, ask_service, look_up };

  Outcome outcome = Outcome::refuse;
  codec::ReasonCode reason = codec::ReasonCode::not_authorized;  // set for Outcome::refuse
  IdentityRef identity{};  // used for Outcome::admit, and after a successful password check
  std::optional<PasswordHash> password{};  // for Outcome::verify: the hash to check against
  // For Outcome::verify: the user exists. If false, `password` is a decoy, and the login fails even
  // if it matches.
  bool known = false;
  bool may_look_up = false;  // for Outcome::verify: if the password is wrong, ask the database
  const char* why = "";      // for Outcome::refuse: a literal for the log
};

/// Decides how to authenticate a CONNECT. The first case that applies wins:
/// * A certificate or an access token names the user, or the listener admits everybody: no password
///   is checked.
/// * Tokens are configured and the password looks like one: the token is checked.
/// * The name is an access token, at a listener that takes none: the client is refused.
/// * An HTTP login service is configured: it is asked. If it leaves the decision to Skald, call
///   this again with `asked` set.
/// * A database has logins, and no file or stored user has a password for the name: it is asked.
/// * The client sent no name, or no users, tokens or login service are configured: the client is
///   anonymous, and is refused unless anonymous clients are allowed.
/// * Otherwise the password is checked, even if anonymous clients are allowed.
Admission examine(const Directory& directory, const codec::Connect& connect, const Origin& origin,
                  bool asked = false);

}  // namespace skald::auth
