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
enum Voucher : std::uint64_t { kByCertificate = 1, kByToken = 2, kByService = 3 };

/// The user of all clients of a listener with `anonymous = "unrestricted"`. It may do everything
/// within its tenant. Nobody can log in with this name.
inline constexpr std::string_view kUnrestrictedUser = "$unrestricted";

/// How a client has come. Only the node gives a kind other than `network`, to its own clients, by
/// own_identity(); nothing that a client sends can. They need no login, may do everything in their
/// tenant, count against no limit of connections, and stay while the node is drained.
enum class ClientKind : std::uint8_t {
  network,    ///< by a listener
  bridge,     ///< gets the retained messages again that its queue has not kept
  operator_,  ///< carries out a command, or shows a topic; may end the session of any user
  importer,   ///< `skald import`: begins the sessions of users, and fills their queues
  sink,       ///< consumes the queue of a sink; its publishes are dead letters
};

/// The statements of a source about a client. Not validated yet.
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
  ClientKind kind = ClientKind::network;

  bool is_own() const { return kind != ClientKind::network; }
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

/// The identity of a client that the node itself has connected. `tenant`: a valid name; empty: the
/// default one. `user`: of an importer, the owner of the session that it begins; empty: anonymous.
IdentityRef own_identity(ClientKind kind, std::string tenant, std::string user = {});

/// The owner of a session without a connection, from its record. Records have no field for the
/// kind: those of bridges hold a mark in place of the user, which make_identity() gives to nobody.
Identity stored_identity(std::string_view tenant, std::string_view user);

}  // namespace skald::auth
