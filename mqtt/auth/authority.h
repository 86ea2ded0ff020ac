// Decides which user a client is. Loops ask only through this interface.
//
// CONNECT may be answered later, through the callback, on the loop's thread. Any doubt or failure
// keeps the client out. Each loop has its own authority. Its rights are for the Judge (judge.h).
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "config/options.h"
#include "mqtt/auth/identity.h"
#include "mqtt/codec/packets.h"
#include "mqtt/codec/types.h"

namespace skald::auth {

/// The origin of a client.
struct Origin {
  std::string address;    // numeric, without port
  bool loopback = false;  // the peer's address is a loopback address
  config::Anonymous anonymous = config::Anonymous::standard;  // of its listener
  /// Proved by a certificate, so no password is asked; empty: the certificate names nobody.
  std::optional<std::string> certified_user{};
};

/// The client ids of the node's own clients begin so. That gives no right. But clients of the
/// network are refused such an id, because a clean start would end the session of a bridge that is
/// away.
inline constexpr std::string_view kOwnClientIds = "$bridge/";

struct ConnectVerdict {
  codec::ReasonCode reason = codec::ReasonCode::not_authorized;
  IdentityRef identity;        // set when reason is success
  const char* why = "";        // a literal for the log, when the reason does not say it all
  std::uint64_t lasts_ms = 0;  // then the connection ends; 0: it may stay for ever
  std::string data{};          // of an exchange, for the client: v5's Authentication Data
};

class Authority {
 public:
  using OnConnect = std::function<void(const ConnectVerdict&)>;

  virtual ~Authority() = default;

  /// Calls `done` once, now or later. `connect` is valid only until this call returns. Returns an
  /// id for the question while it is open, or 0 if it is already answered. In an exchange, which
  /// begins with an authentication method, `done` is also called with continue_authentication: the
  /// client's answer is for go_on(). Of a client that authenticates again, `connect` holds no more.
  virtual std::uint64_t on_connect(const codec::Connect& connect, const Origin& origin,
                                   OnConnect done) = 0;
  virtual void go_on(std::uint64_t question, const std::string& data) = 0;
  /// The connection has ended: `done` will not be called. Requires: the question is open.
  virtual void forget(std::uint64_t question) = 0;
  /// The client has closed its side, and only its earlier packets remain: serve others first.
  virtual void postpone(std::uint64_t question) = 0;
};

}  // namespace skald::auth
