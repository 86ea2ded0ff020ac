// Who may connect to which listener of Mosquitto, and how that is said here.
//
// Pure. Mosquitto may have a password file and an ACL file for each listener; here there is one of
// each. A listener with another file is left out: with merged files, the users of one listener
// could log in at another.
#pragma once

#include <string>
#include <vector>

#include "config/mosquitto/broker.h"

namespace skald::config::mosquitto {

/// The clients that a listener of Mosquitto lets in.
struct OldLogins {
  bool anonymous = false;
  bool certified = false;     // the certificate names the user; passwords do not count
  std::string password_file;  // empty: names are believed without a password
  std::string acl_file;       // empty: everybody may do everything

  bool nobody() const { return !anonymous && !certified && password_file.empty(); }
  bool is_free() const { return anonymous && acl_file.empty(); }  // anybody may do everything
};

OldLogins logins_of(const OldBroker& broker, const OldListener& listener, bool first_version);

/// The files of the node; empty: none.
struct AccountFiles {
  std::string password_file;
  std::string acl_file;
};

/// The first files that the listeners have.
AccountFiles files_of(const std::vector<OldLogins>& listeners);
/// Why the listener cannot be served with these files; empty if it can.
std::string conflict(const AccountFiles& files, const OldLogins& listener);

/// The keys for clients that do not log in.
struct AnonymousKeys {
  bool everywhere = false;                 // `[mqtt] allow_anonymous`
  std::vector<std::string> of_listener{};  // the value of `anonymous` for each one, or empty
};

/// Requires: no listener has a conflict() with `files`.
AnonymousKeys anonymous_keys(const OldBroker& broker, const AccountFiles& files,
                             const std::vector<OldLogins>& listeners);

}  // namespace skald::config::mosquitto
