// The identity of a client, and the claims that it is made from.
//
// Pure. Each source (a password, SCRAM, a certificate, a token, an HTTP service) yields Claims.
// make_identity() is the only place that validates them, so no source has rules of its own about
// names. Directory::identify() first adds the tenant, if the source names none.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "config/base/result.h"
#include "mqtt/auth/rights.h"

namespace skald::auth {

inline constexpr std::string_view kDefaultTenant = "default";

/// In place of a hash of the password: the source that says that a client is this user.
enum Voucher : std::uint64_t { kByCertificate = 1, kByToken = 2, kByService = 3, kByNode = 4 };

// Users that may do everything within their tenant. Nobody can log in with these names.
/// The user of the bridges of a node.
inline constexpr std::string_view kBridgeUser = "$bridge";
/// The user of all clients of a listener with `anonymous = "unrestricted"`.
inline constexpr std::string_view kUnrestrictedUser = "$unrestricted";

/// What a source says about a client. Not validated yet.
struct Claims {
  std::uint64_t credential = 0;         // see Identity
  std::optional<std::string> tenant{};  // absent: the source names none
  std::string user{};                   // empty: anonymous, which only a service may say
  GivenRulesRef rules{};                // null: those of the user
  std::uint64_t lasts_ms = 0;           // then the connection ends; 0: it may stay for ever
};

/// Immutable; shared by all clients that log in with the password of one user.
struct Identity {
  std::string tenant;
  std::string user;              // empty: anonymous
  std::uint64_t credential = 0;  // changes with the password, or one of Voucher; not a secret
  GivenRulesRef given{};         // null: those of its user
  /// The name as a source gave it without a tenant. A reload may give this name another tenant.
  std::string bare_name{};
};
using IdentityRef = std::shared_ptr<const Identity>;

/// True for 1 to 64 letters, digits, `_`, `-` and `.`, not beginning with `-` or `.`. Tenant names
/// appear in keys, metrics and log lines.
bool is_tenant_name(std::string_view name);

/// The claims of a login name, "user" or "tenant/user". A URI ("spiffe://...") is a user's name.
Claims claims_of_login(std::string_view login);

/// `login` with the tenant that the text names, or "default": "bob" becomes "default/bob", whether
/// or not bob exists, and whatever his tenant is. Limits on failed logins, and turns in the queue,
/// use this name, because their effects must not reveal which users exist.
std::string spelled_out(std::string_view login);

/// Claims without a tenant are of the default one. The error says what is wrong with the names.
Result<Identity> make_identity(Claims claims);

/// Rules that allow everything.
const GivenRulesRef& all_rights();

/// The identity of a client that the node itself has connected: a bridge, a command of an operator.
/// It may do everything in its tenant. `tenant`: a valid name; empty: the default one. `user`: for
/// `skald import`, the user whose session it begins; empty: an anonymous one.
IdentityRef own_identity(std::string tenant, std::string user = std::string(kBridgeUser));

}  // namespace skald::auth
