// Implements the commands of accounts.h.
#include <ranges>

#include "config/base/coding.h"
#include "config/base/hex.h"
#include "config/base/text.h"
#include "config/keys.h"
#include "mqtt/access/auth/account_editor.h"
#include "mqtt/access/auth/explain.h"
#include "mqtt/operations/admin/operations/accounts.h"
#include "mqtt/operations/admin/operations/catalog.h"
#include "mqtt/operations/admin/operations/units.h"

namespace skald::admin {

namespace {

using Exists = auth::AccountEditor::Exists;

constexpr std::size_t kUserSecretBytes = 16;
constexpr std::size_t kTokenSecretBytes = 32;
constexpr const char* kOldLoginsRefused =
    "the name was used before, so certificates and tokens that are dated before now stay refused, "
    "as do tokens without iat";

std::string random_bytes(std::size_t count, const RandomBits& random) {
  std::string bytes;
  while (bytes.size() < count) put_be64(bytes, random());
  return bytes;
}

/// Translates a command parameter into the new value of a field. An empty parameter gives nullopt
/// (keep the old value); "-" gives an empty string (clear the field).
std::optional<std::string> wanted_text(const std::string& parameter) {
  if (parameter.empty()) return std::nullopt;
  return parameter == "-" ? "" : parameter;
}

std::string words_for(const Deletion& deletion) {
  return deletion.forget ? "is forgotten, so a certificate, token or service can admit the name"
                         : "is deleted, and refused until it is added again";
}

/// Describes the rights of a user without roles.
std::string without_roles(const auth::Directory& users) {
  if (users.database() && users.database()->rights.is_set())
    return "the database decides its rights";
  if (users.has_access_list()) return "it follows the ACL file";
  const std::string_view role = users.default_roles().others_in(*users.records());
  return std::string("it gets the default role ") +
         (users.default_roles().depend_on_listener() ? "of its listener, or else " : "") +
         (role.empty() ? "all" : config::escaped(role)) +
         (role == auth::kRoleNone ? ", which may do nothing" : "");
}

/// A visitor with one overload for each account command.
struct Edits {
  auth::AccountEditor& editor;
  const auth::Directory& users;
  const RandomBits& random;
  std::uint64_t now_ms;
  WallTime wall;
  bool doubts_clock;
  bool admits_unlisted;

  static Answer done(const Status& status, const std::string& name, const std::string& what) {
    if (!status) return Refused{status.error().message};
    return Done{config::escaped(name) + " " + what};
  }

  Status set_user(auth::UserEdit edit, bool generates, Exists exists, const KeepOld& keep,
                  Saved& saved) {
    if (generates) {
      // The firmware goes on to log in as before.
      const std::string_view print = editor.credential_of(edit.login).fingerprint;
      if (!print.empty() && auth::certificate_in(print).empty() && edit.credentials() == 0)
        edit.access_token.emplace();
      std::optional<std::string>& secret =
          edit.access_token && edit.access_token->empty() ? edit.access_token : edit.secret;
      secret = hex_text(random_bytes(kUserSecretBytes, random));
      const Result<std::string> login = editor.login_of(edit.login);
      SKALD_RETURN_IF_ERROR(login);
      saved.secrets.push_back({*login, *secret});
    }
    edit.keep_old_s = seconds_in(keep.keep_old).value_or(0);
    edit.until_end = keep.until_end;
    edit.now_ms = now_ms;
    if (!doubts_clock) edit.wall = wall;
    return editor.set_user(edit, exists);
  }

  Answer set_user(const UserFields& q, bool is_new, const KeepOld& keep = {}) {
    auth::UserEdit edit{.login = q.name, .client_id = wanted_text(q.client_id)};
    if (!q.roles.empty()) edit.roles = q.roles;
    if (!q.hash.empty()) edit.hash = q.hash;
    if (!q.certificate.empty()) edit.certificate = q.certificate;
    if (q.access_token) edit.access_token.emplace();
    const bool generates = q.generate || q.access_token ||
                           ((is_new || !keep.keep_old.empty()) && edit.credentials() == 0);
    if (!generates && edit.credentials() == 0 && !edit.roles && !edit.client_id) {
      return Refused{"nothing to change: give a password, secret, roles or client id"};
    }
    Saved saved{config::escaped(q.name) + (is_new ? " is added" : " is changed")};
    if (!keep.keep_old.empty()) {
      saved.text += std::string("; its old login stays valid ") +
                    (keep.until_end ? "for " : "until the new one is used, or for ") +
                    keep.keep_old;
    }
    if (q.roles == "-") saved.text += "; it has the role none, and may do nothing";
    if (!edit.roles && is_new) saved.text += "; it has no role, so " + without_roles(users);
    if (is_new && admits_unlisted && editor.is_deleted(q.name))
      saved.notes.push_back(std::string(kOldLoginsRefused) +
                            "; to admit them, run `user delete --forget`, and add the user again");
    const Status set = set_user(edit, generates, is_new ? Exists::no : Exists::yes, keep, saved);
    if (editor.has_disabled())
      saved.text += "; it is disabled, because its roles bound its client ids";
    return set ? Answer(std::move(saved)) : Refused{set.error().message};
  }

  Answer operator()(const ImportUsers& q) {
    Saved saved;
    std::uint64_t count = 0;
    bool lacks_roles = false;
    std::string_view rest = q.lines;
    for (std::uint64_t number = q.first_line; !rest.empty(); ++number) {
      const std::size_t size = std::min(rest.find('\n'), rest.size());
      const std::string_view line = trimmed(rest.substr(0, size));
      rest.remove_prefix(std::min(size + 1, rest.size()));
      if (line.empty() || line.starts_with('#')) continue;
      if (++count > kRowsMax) return Refused{"one command takes up to 1000 users"};
      Result<auth::UserEdit> edit = auth::parse_user_line(line, q.generate);
      if (edit && !edit->roles && !q.roles.empty()) edit->roles = q.roles;
      // When generating secrets, require that the user is new. Otherwise a repeated import would
      // replace secrets that devices already use.
      const Exists exists = !q.keep_old.empty() ? Exists::yes
                            : q.generate        ? Exists::no
                                                : Exists::maybe;
      // A repeated import must not bring a deleted user back with its old password.
      if (edit && !q.generate && editor.is_deleted(edit->login)) {
        saved.left_out.push_back(edit->login);
        continue;
      }
      if (edit && q.generate &&
          !auth::certificate_in(editor.credential_of(edit->login).fingerprint).empty())
        edit = Error{"the user logs in by a certificate; import its new one, without generating"};
      const Status set =
          edit ? set_user(*edit, q.generate, exists, q, saved) : Status(edit.error());
      if (!set) return Refused{"line " + std::to_string(number) + ": " + set.error().message};
      lacks_roles |= !edit->roles;
    }
    if (lacks_roles && users.restricts())
      saved.notes.push_back("if a user has no role, " + without_roles(users));
    saved.text = "users imported: " + std::to_string(count - saved.left_out.size());
    if (!saved.left_out.empty())
      saved.text +=
          "; left out, because they were deleted: " + std::to_string(saved.left_out.size());
    return saved;
  }

  Answer operator()(const AddUser& q) { return set_user(q, true); }
  Answer operator()(const ChangeUser& q) { return set_user(q, false, q); }
  Answer operator()(const DisableUser& q) {
    return done(editor.set_user({.login = q.name, .disabled = true}, Exists::yes), q.name,
                "is disabled");
  }
  Answer operator()(const EnableUser& q) {
    return done(editor.set_user({.login = q.name, .disabled = false}, Exists::yes), q.name,
                "is enabled");
  }
  Answer operator()(const DeleteUser& q) {
    return done(
        editor.delete_user(q.name, q.forget, now_ms), q.name,
        words_for(q) +
            "; its sessions stay, and their groups keep messages for them, until `end --user`");
  }
  Answer decide(const auth::OwnerDecision& decision, const char* outcome) {
    const Result<std::size_t> count = editor.decide_owners(decision);
    if (!count) return Refused{count.error().message};
    if (*count == 0) return Done{"nothing is held for " + config::escaped(decision.name)};
    return Done{
        "what was held for " + count_text(*count, "name") + outcome +
        (*count == auth::AccountEditor::kDecidedMax ? "; repeat the command for more" : "")};
  }
  Answer operator()(const AdoptUser& q) {
    return decide({q.name, q.prefix, auth::Owners::Standing::own, q.keys}, " is adopted");
  }
  Answer operator()(const DisownUser& q) {
    return decide({q.name, q.prefix, auth::Owners::Standing::ended}, " is being erased");
  }
  Answer operator()(const SetRole& q) {
    const Status set = editor.set_role(q.name, q.rules);
    std::string text = "is saved";
    for (const std::string& one : auth::rule_warnings(set ? q.rules : ""))
      text += "; warning: " + config::escaped(one);
    return done(set, q.name, text);
  }
  Answer operator()(const DeleteRole& q) {
    return done(editor.delete_role(q.name), q.name, "is deleted");
  }
  Answer operator()(const AddTenant& q) {
    std::string text = "is added";
    if (admits_unlisted && auth::is_deleted_tenant(users.tenant_state(q.name)))
      text.append("; ").append(kOldLoginsRefused);
    return done(editor.add_tenant(q.name), q.name, text);
  }
  Answer operator()(const DisableTenant& q) {
    return done(editor.enable_tenant(q.name, false), q.name, "is disabled");
  }
  Answer operator()(const EnableTenant& q) {
    return done(editor.enable_tenant(q.name, true), q.name, "is enabled");
  }
  Answer operator()(const DeleteTenant& q) {
    return done(editor.delete_tenant(q.name, q.forget), q.name,
                words_for(q) + "; its data is being purged");
  }
  Answer operator()(const AddToken& q) {
    if (doubts_clock && !q.expires.empty()) {
      return Refused{"the token would end by this machine's clock, which may be wrong: it shows " +
                     time_text(wall.of(now_ms)) + " UTC; see `problems`"};
    }
    const std::string secret = "skald_" + hex_text(random_bytes(kTokenSecretBytes, random));
    const Status set = editor.add_token(q.name, q.role, hex_text(auth::digest_of(secret)), q.tenant,
                                        q.topics, q.expires, wall.of(now_ms));
    if (!set) return Refused{set.error().message};
    std::string text = q.name + " is added, with the role " + q.role;
    if (!q.tenant.empty()) text += " in the tenant " + q.tenant;
    return Saved{text, {{q.name, secret}}};
  }
  Answer operator()(const ChangeToken& q) {
    return done(editor.change_token(q.name, q.role), q.name, "is changed: " + q.role);
  }
  Answer operator()(const DeleteToken& q) {
    return done(editor.delete_token(q.name), q.name, "is deleted");
  }
  Answer operator()(const Ban& q) {
    const std::uint64_t until_ms = q.seconds == 0 ? 0 : now_ms + q.seconds * 1000;
    return done(
        editor.ban({until_ms, q.kind, q.tenant, q.name, q.reason}, now_ms), q.name,
        until_ms == 0 ? "is banned" : "is banned until " + time_text(wall.of(until_ms)) + " UTC");
  }
  Answer operator()(const Unban& q) {
    return done(editor.unban({0, q.kind, q.tenant, q.name}), q.name, "is no longer banned");
  }
};

/// The values of a user, role, token or ban, as its list shows them. They are empty if it does not
/// exist. Any other record has none.
Values listed_values(std::string_view key, const Accounts& accounts) {
  const std::string record(accounts.users.records()->find(key));
  const auto kind = static_cast<records::Kind>(key.front());
  if (kind == records::Kind::role) return {{"rules", record}};
  if (kind == records::Kind::token) return {{"role", record.substr(0, record.find(' '))}};
  if (kind == records::Kind::user) {
    const auth::StoredUser user = auth::StoredUser::decode(record);
    return {{"roles", std::string(user.roles)},
            {"client_id", std::string(user.client_id)},
            {"disabled", user.disabled ? "true" : "false"}};
  }
  if (kind != records::Kind::ban) return {};
  const auth::Ban ban = auth::Ban::decode(record);
  if (record.empty() || !ban.holds(accounts.now_ms)) return {{"until_ms", ""}, {"reason", ""}};
  return {{"until_ms", std::to_string(accounts.wall.of(ban.until_ms))},
          {"reason", std::string(ban.reason)}};
}

/// Checks the object of the edit, which is its last. It must then stay as it is until the commit.
Status require_seen(const std::vector<std::string>& seen, records::Changes& changes,
                    const Accounts& accounts) {
  if (seen.empty()) return {};
  for (records::Change& change : changes | std::views::reverse) {
    const Values present = listed_values(change.key, accounts);
    if (present.empty()) continue;
    change.expected = accounts.users.records()->find(change.key);
    return check_seen(seen, present);
  }
  return {};
}

}  // namespace

Answer edit_accounts(const Question& command, const Accounts& accounts, records::Changes& changes) {
  auth::AccountEditor editor(accounts.users, accounts.files, accounts.level);
  editor.confine_to(accounts.tenant);
  editor.set_time(accounts.now_ms, accounts.wall);
  Answer answer = Refused{"no actor answers this"};
  Edits edit{editor,
             accounts.users,
             accounts.random,
             accounts.now_ms,
             accounts.wall,
             accounts.doubts_clock,
             accounts.users.admits_unlisted()};
  std::vector<std::string> seen;
  with_operation(command, [&](const auto& one) {
    if constexpr (requires { edit(one); }) answer = edit(one);
    if constexpr (requires { one.seen; }) seen = one.seen;
  });
  if (answer.is<Refused>()) return answer;
  records::Changes made = editor.take_changes();
  if (const Status fresh = require_seen(seen, made, accounts); !fresh)
    return Refused{fresh.error().message};
  changes = std::move(made);
  return answer;
}

UserFields* with_password(Question& command) {
  UserFields* user = command.get_if<AddUser>();
  if (user == nullptr) user = command.get_if<ChangeUser>();
  return user != nullptr && !user->password.empty() ? user : nullptr;
}

Status hash_password(UserFields& user, const RandomBits& random) {
  const auto hash = auth::PasswordHash::argon2id(
      std::exchange(user.password, {}), random_bytes(auth::PasswordHash::kSaltBytes, random));
  SKALD_RETURN_IF_ERROR(hash);
  user.hash = hash->text();
  return {};
}

}  // namespace skald::admin
