// The SCRAM keys for each name that a client may send: real ones, or made-up ones that look alike.
//
// SCRAM tells any client the salt and iteration count of a name (RFC 5802 5.1), so unknown names
// need convincing fake values. Like real values, they must be the same on every node, after a
// restart, and for both "bob" and "default/bob". They must also stay the same when other users
// change.
//
// To achieve this, consistent hashing maps each name without keys to a real account. The fake salt
// is derived from that account's secret key, and the iteration count and salt length are copied
// from the account.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>

#include "mqtt/access/auth/password.h"

namespace skald::auth {

struct Account;

class ScramKeyring {
 public:
  ScramKeyring() = default;
  /// `accounts` must outlive the keyring. Salts are derived from `seed` if no account has SCRAM
  /// keys.
  ScramKeyring(std::span<const Account> accounts, std::uint64_t seed);

  struct Entry {
    ScramKeys keys;
    /// Null if the name cannot log in by SCRAM. SCRAM does not accept "home/bob" as an alias for
    /// the account "bob" of the tenant "home". Both names would get the same salt, which would
    /// reveal that the account exists.
    const Account* account = nullptr;
  };
  Entry find(std::string_view login) const;

 private:
  ScramKeys made_up(const std::string& name) const;

  absl::flat_hash_map<std::string, const Account*> by_name_;  // by "tenant/user"; see spelled_out()
  // The consistent-hash ring, by a digest of each account's secret key.
  std::map<std::string, const Account*> ring_;
  std::uint64_t seed_ = 0;
};

}  // namespace skald::auth
