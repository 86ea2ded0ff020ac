// Validates an operator's command about users, roles, tenants, tokens or bans, and turns it into
// changes to the stored records.
//
// Does no I/O. A change that is based on a record's old value is a compare-and-swap, so it never
// overwrites a concurrent change from another node. Error messages are meant for the operator, and
// never contain secrets or hashes.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "config/api_token.h"
#include "config/base/wall_time.h"
#include "config/options.h"
#include "mqtt/access/auth/bans.h"
#include "mqtt/access/auth/directory.h"
#include "mqtt/access/records/command.h"

namespace skald::auth {

/// Changes to one user. Absent fields are left unchanged.
struct UserEdit {
  std::string login;  ///< "user" or "tenant/user"
  /// The new password hash, which replaces any generated secret. An empty string removes the
  /// password.
  std::optional<std::string> hash{};
  std::optional<std::string> secret{};  ///< a generated secret; replaces any hash
  std::optional<std::string> roles{};   ///< comma-separated; removing the last sets `none`
  std::optional<std::string> client_id{};
  std::optional<bool> disabled{};
  std::optional<std::string> certificate{};  ///< see fingerprint_of_certificate()
  std::optional<std::string> access_token{};
  /// If not 0, the credential that is replaced becomes StoredUser::old, for so long after `now_ms`.
  std::uint32_t keep_old_s = 0;
  bool until_end = false;    ///< see StoredUser::keeps_old_until_end
  std::uint64_t now_ms = 0;  ///< node time
  /// Absent while the wall clock is in doubt: no end is then judged or stored by it.
  std::optional<WallTime> wall{};

  int credentials() const {
    return hash.has_value() + secret.has_value() + certificate.has_value() +
           access_token.has_value();
  }
};

/// Parses a line of a bulk import: "NAME:HASH", or a JSON object with "name" and optionally "hash",
/// "certificate", "access_token", "roles", "client_id" and "disabled". With `names_only`, a line
/// that is not JSON is just a name.
Result<UserEdit> parse_user_line(std::string_view line, bool names_only);

/// A token's record is its entry (config/api_token.h) without the name. A disabled token has this
/// word in place of its role.
inline constexpr std::string_view kTokenDisabled = "disabled";
/// Reads a token's record for its restrictions, even if it is disabled. Ignore the result's role.
Result<config::ApiToken> restrictions_of(const std::string& name, std::string_view record);

/// Checks the name and the rules of a role.
Status check_role(const std::string& name, const std::string& rules);

struct OwnerDecision {
  std::string name;
  bool is_prefix = false;
  Owners::Standing standing = Owners::Standing::own;
  bool admits_keys = false;  ///< the retired pre-shared keys count again
};

class AccountEditor {
 public:
  static constexpr std::size_t kTextMax = 1024;  ///< maximum length of a name, reason or role list
  static constexpr std::size_t kRulesMax = 64 << 10;  ///< maximum length of a role's rules
  static constexpr std::size_t kDecidedMax = 2000;
  /// Says whether the user must be new (no), must already exist (yes), or may be either (maybe).
  enum class Exists : std::uint8_t { no, yes, maybe };

  /// `users` provides the records. It and `files` must outlive the editor. `level`: the cluster's.
  AccountEditor(const Directory& users, const config::Options& files, std::uint32_t level)
      : users_(users), table_(*users.records()), files_(files), level_(level) {}

  /// Restricts the edits of users and bans to `tenant`, which a login without a tenant then means.
  /// An empty name restricts nothing.
  void confine_to(std::string tenant) { only_tenant_ = std::move(tenant); }
  /// The time of the edits, from which tenants and users of reused names count (creations.h).
  void set_time(std::uint64_t now_ms, WallTime wall) {
    wall_ms_ = wall.of(now_ms);
    wall_ = wall;
  }
  /// The name with which the user that an edit calls `login` logs in.
  Result<std::string> login_of(std::string login) const;

  Status set_user(const UserEdit& edit, Exists exists);
  /// Leaves a record that refuses the name (P11). `forgets` leaves none, or erases that record. For
  /// `now_ms`, see StoredUser::deleted_ms.
  Status delete_user(const std::string& login, bool forgets = false, std::uint64_t now_ms = 0);
  /// Decides about what is held for the earlier owners of names (owners.h). Returns the number of
  /// records that it has changed, which is at most kDecidedMax.
  Result<std::size_t> decide_owners(const OwnerDecision& decision);
  Status set_role(const std::string& name, const std::string& rules);
  /// Deletes the role. Fails while any user has it, or it is a default role.
  Status delete_role(const std::string& name);
  Status add_tenant(const std::string& name);
  /// Like add_tenant(), but accepts one that exists. It then no longer depends on files.
  Status keep_tenant(const std::string& name);
  Status enable_tenant(const std::string& name, bool enabled);
  /// Deletes the tenant with its limits and mutes, like delete_user(), and marks it for the cluster
  /// to purge (mqtt/node/stores/cleanups.h). Fails while the tenant has users.
  Status delete_tenant(const std::string& name, bool forgets = false);
  /// For the last four, see config::restrictions_text().
  Status add_token(const std::string& name, const std::string& role, const std::string& hash,
                   const std::string& tenant, const std::string& topics,
                   const std::string& lasts = {}, std::uint64_t wall_ms = 0);
  /// Changes the role. The token keeps its restrictions.
  Status change_token(const std::string& name, const std::string& role);
  Status delete_token(const std::string& name);
  /// Adds the ban, and erases some expired ones.
  Status ban(Ban ban, std::uint64_t now_ms);
  Status unban(Ban ban);

  /// True if the user has left the record of its deletion.
  bool is_deleted(const std::string& login) const;
  /// That of the stored user; empty if there is none.
  Credential credential_of(const std::string& login) const;
  bool is_tenant_of_files(const std::string& name) const;
  /// True if a user was disabled, because it has lost the last roles, and they bound its client
  /// ids.
  bool has_disabled() const { return has_disabled_; }
  /// True if the tenant exists and is enabled. Otherwise its tokens are refused.
  bool is_tenant_active(const std::string& name) const;
  records::Changes take_changes() { return std::move(changes_); }

 private:
  Result<Identity> identity_of(const std::string& name) const;
  Error no_such_user(const std::string& login) const;
  void exclude_race(std::string_view name, bool deletes, std::string_view by);
  Status check_share(records::Kind kind);
  Result<std::string> claim(const std::string& fingerprint, const std::string& user);
  Result<std::string> credential_in(const UserEdit& edit, const std::string& key);
  void change_owners(const Identity& who, absl::FunctionRef<void(Owners&)> change);
  Status give_roles(StoredUser& user, std::string_view roles);
  Result<std::string> key_of(Ban& ban, Claims& names) const;
  Status check_token_name(const std::string& name) const;
  Status set_token(const std::string& name, const std::string& role, const std::string& rest);
  Status erase_tokens_of(const std::string& tenant);
  Status confine(Ban& ban, Claims& names) const;
  void replace(const std::string& key, std::string value);
  Status erase(const std::string& key, const char* kind, std::string_view name);

  const Directory& users_;
  const records::Table& table_;
  const config::Options& files_;
  const std::uint32_t level_;
  std::string only_tenant_;
  std::uint64_t wall_ms_ = 0;
  WallTime wall_;
  records::Changes changes_;
  std::optional<std::size_t> held_;  // only_tenant_'s records, once check_share() has counted them
  bool has_disabled_ = false;
  std::set<std::string> users_set_;  // the users, fingerprints and notes set so far
};

}  // namespace skald::auth
