// Determines which clients each Mosquitto listener admits, and the equivalent settings of Skald.
//
// Pure. Mosquitto may have a password file and an ACL file per listener; Skald has one of each, and
// one database. A listener with a different one is left out, because merging them would let the
// users of one listener log in at another.
#pragma once

#include <string>
#include <vector>

#include "config/mosquitto/broker.h"

namespace skald::config::mosquitto {

/// The clients that a listener of Mosquitto lets in.
struct OldLogins {
  bool anonymous = false;
  bool certified = false;     // the certificate or key names the user; passwords are ignored
  std::string password_file;  // empty: user names need no password
  std::string acl_file;       // empty: everybody may do everything
  std::string database;       // the text of GoAuth::keys; empty: none

  bool nobody() const {
    return !anonymous && !certified && password_file.empty() && database.empty();
  }
  bool is_free() const { return anonymous && acl_file.empty(); }  // anybody may do everything
};

OldLogins logins_of(const OldBroker& broker, const OldListener& listener, bool first_version);

/// The node's password file, ACL file and database, as in OldLogins. Empty means none.
struct AccountFiles {
  std::string password_file;
  std::string acl_file;
  std::string database;
};

/// Chooses Skald's single password file and ACL file: the first suitable files that the listeners
/// use. The listeners of the first database take precedence.
AccountFiles files_of(std::vector<OldLogins> listeners);
/// Returns the reason why the listener cannot work with these files, or an empty string if it can.
std::string conflict(const AccountFiles& files, const OldLogins& listener);

/// The skald.toml settings that admit anonymous clients.
struct AnonymousKeys {
  bool everywhere = false;  // `[mqtt] allow_anonymous`
  // The value of the `anonymous` key for each listener. An empty string leaves the key unset.
  std::vector<std::string> of_listener{};
};

/// Requires: no listener has a conflict() with `files`.
AnonymousKeys anonymous_keys(const OldBroker& broker, const AccountFiles& files,
                             const std::vector<OldLogins>& listeners);

}  // namespace skald::config::mosquitto
