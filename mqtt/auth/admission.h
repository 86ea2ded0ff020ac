// Evaluates the name and password of a CONNECT, before any hash is computed.
//
// Pure and cheap, because it runs on the loop. Only Outcome::verify needs the slow password check.
// Unknown names get it, too, with another account's hash, so that the answer takes equally long.
// A generated secret that is right is admitted at once; a wrong one counts as an unknown name.
#pragma once

#include <string_view>

#include "mqtt/auth/authority.h"
#include "mqtt/auth/directory.h"

namespace skald::auth {

struct Admission {
  enum class Outcome : std::uint8_t { refuse, admit, verify, check_token, ask_service };

  Outcome outcome = Outcome::refuse;
  codec::ReasonCode reason = codec::ReasonCode::not_authorized;  // of refuse
  IdentityRef identity;                  // of admit, and of verify when it succeeds
  std::optional<PasswordHash> password;  // of verify
  bool known = false;                    // for verify; false: refuse, whatever the result is
};

/// Where tokens count, what looks like one is one, whatever the user name beside it. `asked`: the
/// HTTP service leaves the client to Skald.
/// If there are users, a name with a password is always checked, even where anonymous clients are
/// allowed. Without users, names mean nothing and everybody is anonymous.
Admission examine(const Directory& directory, const codec::Connect& connect, const Origin& origin,
                  bool asked = false);

}  // namespace skald::auth
