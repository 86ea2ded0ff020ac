// A user that an operator has added at run time, and the format of its record
// (mqtt/access/records/table.h).
//
// Pure. Key: tenant, `/`, user.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "config/base/wall_time.h"
#include "mqtt/access/records/command.h"

namespace skald::auth {

/// The means by which a stored user logs in. At most one field is set; see StoredUser.
struct Credential {
  std::string_view hash{};
  std::string_view digest{};
  std::string_view fingerprint{};

  /// The field that is set.
  std::string_view text() const {
    return !hash.empty() ? hash : !digest.empty() ? digest : fingerprint;
  }
  /// For operators: "password", "secret", "certificate", "access token" or "none".
  const char* kind() const;
  /// True if `secret` is the generated secret. The digests are compared in constant time.
  bool has_secret(std::string_view secret) const;
  void fields(auto& f) { f(hash, digest, fingerprint); }
};

/// The text fields are views, usually into a records::Table.
struct StoredUser {
  bool disabled = false;
  std::string_view hash{};       ///< in the format of PasswordHash::text(); empty: no password
  std::string_view digest{};     ///< SHA-256 of the user's generated secret; empty: no secret
  std::string_view roles{};      ///< comma-separated names
  std::string_view client_id{};  ///< the only client id that the user may use; empty: any
  /// Node time of the name's last deletion; 0: never. Adding the name again resets it. Below level
  /// 5, that moves it halfway to the present instead, by 30 s at most. Earlier sessions and delayed
  /// messages without a Generation are then not this user's.
  std::uint64_t deleted_ms = 0;
  /// Of a certificate or an access token, which come without a user name. A record of
  /// records::Kind::fingerprint leads from it to "tenant/user".
  std::string_view fingerprint{};
  /// Valid beside the present credential until that is used, or until this node time.
  Credential old{};
  std::uint64_t old_until_ms = 0;
  /// The same end in wall time, since node time may leave out an outage. 0: unknown.
  std::uint64_t old_until_wall_ms = 0;
  bool keeps_old_until_end = false;  ///< a use of the present credential does not end the old one

  Credential credential() const { return {hash, digest, fingerprint}; }
  /// The node time at which the old credential ends: by whichever clock gets there first.
  std::uint64_t old_end_ms(WallTime wall) const {
    if (old_until_wall_ms == 0) return old_until_ms;
    return std::min(old_until_ms, WallTime{-wall.ahead_ms}.of(old_until_wall_ms));
  }
  void end_old() {
    old = {};
    old_until_ms = old_until_wall_ms = 0;
    keeps_old_until_end = false;
  }

  /// The record that a deleted user leaves (P11). It is a disabled user without a password, and
  /// with a role that cannot exist.
  static StoredUser deleted(std::uint64_t now_ms = 0) {
    return {.disabled = true, .roles = "-", .deleted_ms = now_ms};
  }
  bool is_deleted() const { return roles == deleted().roles; }
  /// A record that cannot be read gives a user that is disabled.
  static StoredUser decode(std::string_view value);
  std::string encode(std::uint32_t level) const;
  void fields(auto& f) {
    f(disabled, hash, digest, roles, client_id);
    if (f.since(3)) f(deleted_ms, fingerprint, old, old_until_ms);
    if (f.since(4)) f(keeps_old_until_end, old_until_wall_ms);
  }
};

std::string stored_user_key(std::string_view tenant, std::string_view user);
/// Also finds the record of a deleted user.
std::optional<StoredUser> find_user(const records::Table& table, std::string_view tenant,
                                    std::string_view user);
/// Appends the changes that give the user of this key a new record, or none if that is empty, and
/// keep the records of fingerprints in step. They fail if another command comes first.
void replace_user(const records::Table& table, const std::string& key, std::string record,
                  records::Changes& changes);

/// StoredUser::fingerprint for a certificate in PEM, or for its SHA-256 in hexadecimal.
Result<std::string> fingerprint_of_certificate(std::string_view text);
std::string fingerprint_of_access_token(std::string_view token);
/// The form of a fingerprint that counts only on the listeners of this tenant (level 4). A
/// certificate is public, so a tenant's token must not claim it for the listeners that all share.
std::string confined_fingerprint(std::string_view fingerprint, std::string_view tenant);
/// The SHA-256 in hexadecimal, if the fingerprint is that of a certificate.
std::string_view certificate_in(std::string_view fingerprint);

/// Returns the SHA-256 of a generated secret. Such a secret is random and long, so it needs neither
/// a salt nor a slow hash.
std::string digest_of(std::string_view secret);
/// A part of that which is never 0.
std::uint64_t short_digest_of(std::string_view text);

/// The values of a tenant's record. Any other one counts as disabled.
inline constexpr std::string_view kTenantEnabled = "enabled";
inline constexpr std::string_view kTenantDisabled = "disabled";
/// The mark of a deleted tenant whose data the cluster has yet to purge. A number follows that
/// tells it from earlier deletions (a mark of level 1 has none), and then kTenantForgets if no
/// record is to stay.
inline constexpr std::string_view kTenantDeleted = "deleted";
inline constexpr std::string_view kTenantForgets = " forget";
inline constexpr std::string_view kTenantPurged = "purged";

constexpr bool awaits_purge(std::string_view state) { return state.starts_with(kTenantDeleted); }
constexpr bool is_deleted_tenant(std::string_view state) {
  return awaits_purge(state) || state == kTenantPurged;
}

}  // namespace skald::auth
