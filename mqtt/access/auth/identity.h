// The identity of a client, and the claims that it is made from.
//
// Does no I/O. Every login method (password, SCRAM, certificate, key, token, HTTP service,
// database) produces Claims. make_identity() validates them, so the same naming rules apply to all
// methods. If the claims have no tenant, Directory::identify() adds it first.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "config/base/result.h"
#include "mqtt/access/auth/rights.h"

namespace skald::auth {

inline constexpr std::string_view kDefaultTenant = "default";

/// Special values of Identity::credential for clients that were not checked against a password
/// hash. They tell how the client was authenticated.
enum Voucher : std::uint64_t {
  kByCertificate = 1,
  kByToken = 2,
  kByService = 3,
  kByDatabase = 4,
  kByKey = 5,  ///< a pre-shared key of TLS
};

/// The value of `signed_ms` for a login that its source has just confirmed.
inline constexpr std::uint64_t kNotSigned = UINT64_MAX;

/// The user of all clients of a listener with `anonymous = "unrestricted"`. It may do everything
/// within its tenant. Nobody can log in with this name.
inline constexpr std::string_view kUnrestrictedUser = "$unrestricted";

/// The reserved user name of the node's own clients, except importers (see stored_identity()). It
/// is stored in records, routes and backups, so it must not change.
inline constexpr std::string_view kOwnMark = "$bridge";

/// Distinguishes network clients from the node's internal clients. Only own_identity() and
/// stored_identity() set an internal kind, so a network client cannot pose as one. Internal clients
/// need no login, and may do everything in their tenant. Connection limits and draining do not
/// affect them.
enum class ClientKind : std::uint8_t {
  network,  ///< connected through a listener
  /// The local end of a bridge to another broker. After a reconnect, it also receives retained
  /// messages that were not queued for it.
  bridge,
  operator_,  ///< acts for an operator; may end the session of any user
  importer,   ///< `skald import`: begins the sessions of users, and fills their queues
  sink,       ///< feeds a queue to an external system
  rule,       ///< publishes the rows of a sink of type `mqtt`
};

/// Digests of what has made a JSON Web Token valid, to judge its client again without the token.
struct TokenOrigin {
  std::uint64_t key = 0;
  std::uint64_t issuer = 0;
  std::vector<std::uint64_t> audiences{};
};

/// The facts that a login method (password, certificate, token or service) reports about a client.
/// They are not validated yet.
struct Claims {
  std::uint64_t credential = 0;         // becomes Identity::credential
  std::optional<std::string> tenant{};  // absent if the login method gave no tenant
  std::string user{};  // empty means anonymous, which only an HTTP service may report
  // Permissions that came with the login. If null, the rules configured for the user apply.
  GivenRulesRef rules{};
  std::uint64_t lasts_ms = 0;            // the connection ends after this time; 0: never
  std::uint64_t signed_ms = kNotSigned;  // becomes Identity::signed_ms
  std::shared_ptr<const TokenOrigin> token{};
};

struct Lookup;

/// An authenticated client. It is immutable, so all clients that log in with the password of
/// one file-based account share one instance.
struct Identity {
  std::string tenant;
  std::string user;  // empty: anonymous
  // Detects password changes: a non-secret digest of the stored hash, or a Voucher if there is no
  // password hash.
  std::uint64_t credential = 0;
  GivenRulesRef given{};  // rules that came with the login; null: the user's rules apply
  /// The original user name, if the login method gave no tenant. It is kept to check whether a
  /// reload has moved the user to another tenant.
  std::string bare_name{};
  ClientKind kind = ClientKind::network;
  /// The `default_role` of the client's listener, whose options last as long as the node.
  std::string_view listener_role{};
  /// The wall time at which its token or certificate was issued; 0 if the token does not tell.
  std::uint64_t signed_ms = kNotSigned;
  std::shared_ptr<const TokenOrigin> token{};  ///< null unless `credential` is kByToken
  /// Set if its login or rights come from the database. `given` then has the rules of its rows.
  std::shared_ptr<const Lookup> lookup{};

  bool is_own() const { return kind != ClientKind::network; }
};
using IdentityRef = std::shared_ptr<const Identity>;

/// True for 1 to 64 letters, digits, `_`, `-` and `.`, not beginning with `-` or `.`. Tenant names
/// appear in keys, metrics and log lines.
bool is_tenant_name(std::string_view name);

/// Splits a login name, "user" or "tenant/user", into claims. A URI such as "spiffe://..." is not
/// split, and counts as a user name.
Claims claims_of_login(std::string_view login);

/// Adds the default tenant to a login name that has none: "bob" becomes "default/bob". It does not
/// look up the user's real tenant. The failure limits and the login queue use the result, so their
/// behaviour cannot reveal which users exist.
std::string spelled_out(std::string_view login);

/// Validates the claims. A missing tenant means the default one. The error says what is wrong with
/// the names.
Result<Identity> make_identity(Claims claims);

/// Returns the identity with this Identity::listener_role.
IdentityRef with_listener_role(IdentityRef identity, std::string_view role);

/// Rules that allow everything.
const GivenRulesRef& all_rights();

/// Makes the identity of one of the node's internal clients. `tenant` must be a valid name, or
/// empty for the default tenant. An importer passes the owner of the imported session as `user`;
/// empty means anonymous.
IdentityRef own_identity(ClientKind kind, std::string tenant, std::string user = {});

/// Rebuilds the identity of an offline session from its stored tenant and user. The ClientKind is
/// not stored, so bridges are recognized by a reserved user name that nobody can log in with.
Identity stored_identity(std::string_view tenant, std::string_view user);

}  // namespace skald::auth
