// The interface through which a loop authenticates its clients.
//
// The verdict on a CONNECT may come later, through a callback on the loop's thread. If anything
// fails, the client is not admitted. Each loop has its own Authority. Permissions are checked
// separately, by the Authorizer (authorizer.h).
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "config/options.h"
#include "mqtt/access/auth/identity.h"
#include "mqtt/protocol/codec/packets.h"
#include "mqtt/protocol/codec/types.h"

namespace skald::auth {

/// Facts about a client's connection that matter for authentication.
struct Origin {
  std::string address;  // the client's numeric address, without port
  // True if the client is trusted to be on this machine: it uses a loopback address or a Unix
  // socket. Behind a proxy, both the proxy and the address that it reports must be local. False for
  // a WebSocket opened by a web page from another machine.
  bool loopback = false;
  // How the client's listener treats anonymous clients.
  config::Anonymous anonymous = config::Anonymous::standard;
  /// The user named by the client's certificate or pre-shared key; no password is needed then. An
  /// empty string means that the certificate names no user.
  std::optional<std::string> certified_user{};
  Voucher certified_by = kByCertificate;  ///< or kByKey
  /// If not empty, the client can only be the user with this StoredUser::fingerprint.
  std::string fingerprint{};
  std::uint64_t certified_ms = kNotSigned;  ///< the wall time from which its certificate is valid
  std::string_view tenant{};  ///< the listener's; its options last as long as the node
};

/// The client id prefix of the node's internal clients, such as bridges. The prefix itself grants
/// no rights. Network clients may not use it, because they could otherwise wipe a bridge's session
/// by connecting with Clean Start.
inline constexpr std::string_view kOwnClientIds = "$bridge/";

struct ConnectVerdict {
  codec::ReasonCode reason = codec::ReasonCode::not_authorized;
  IdentityRef identity;        // set when reason is success
  const char* why = "";        // optional detail for the log; a string literal
  std::uint64_t lasts_ms = 0;  // the connection ends after this time; 0: never
  std::string data{};          // v5 Authentication Data to send to the client
};

class Authority {
 public:
  using OnConnect = std::function<void(const ConnectVerdict&)>;

  virtual ~Authority() = default;

  /// Authenticates a client, and calls `done` with the verdict, now or later. Returns an id for the
  /// pending request (the *question*), or 0 if the verdict was already given. `connect` need not
  /// outlive this call.
  ///
  /// With enhanced authentication, `done` may first be called with continue_authentication; pass
  /// the client's response to go_on(). For a re-authentication, `connect` holds only the method and
  /// its data.
  virtual std::uint64_t on_connect(const codec::Connect& connect, const Origin& origin,
                                   OnConnect done) = 0;
  virtual void go_on(std::uint64_t question, const std::string& data) = 0;
  /// Cancels a pending login because its connection has ended. `done` will not be called.
  /// Requires: the login has no verdict yet.
  virtual void forget(std::uint64_t question) = 0;
  /// Gives this login the lowest priority. Call it when the client has closed its side of the
  /// connection, but has left packets to process.
  virtual void postpone(std::uint64_t question) = 0;
};

}  // namespace skald::auth
