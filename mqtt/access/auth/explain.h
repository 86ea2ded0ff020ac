// Words for operators about permissions: which rule decides, and which settings look like mistakes.
//
// Pure, and too slow for each message. The texts hold names of roles and files, and rules as they
// were written, but nothing that a client has chosen.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "mqtt/access/auth/decision.h"
#include "mqtt/access/auth/directory.h"

namespace skald::auth {

struct Explanation {
  Decision decision = Decision::denied;  ///< `unknown`: an HTTP service decides
  std::string rule;                      ///< such as "role device: deny publish a/#"
};

/// Decides as the Authorizer does, but does not ask an HTTP service.
Explanation explain(const Directory& users, const Identity& identity, Action action,
                    std::string_view client_id, std::string_view topic);

/// The identity that `login` would get, if its login brought no rules; "-" is anonymous. `by` is
/// "password", "certificate", "psk", "token" or "service"; empty: the first that is possible.
/// `port` is that of its listener; 0: the first that fits. `listeners` must outlive the result.
Result<IdentityRef> supposed_identity(const Directory& users,
                                      const std::vector<config::Listener>& listeners,
                                      const std::string& login, std::string_view by,
                                      std::uint64_t port);

/// A client id that the identity may use: the one that it is bound to, or else its user name.
std::string supposed_client_id(const Directory& users, const Identity& identity);

/// How the identity has logged in, such as "by token".
std::string login_words(const Directory& users, const Identity& identity);

/// Probable mistakes in the valid text of one role.
std::vector<std::string> rule_warnings(std::string_view text);
/// Probable mistakes in roles and default roles, each as "the mistake; what to do".
std::vector<std::string> role_warnings(const Directory& users);

}  // namespace skald::auth
