// The result of checking a login by token or HTTP service, and the parser for its JSON claims.
//
// Does no I/O. If a claim is invalid or `null`, the client is refused. Only a null `acl` is
// left to Directory::verdict_on(), as Claims::rules without a set.
// Ignoring the claim instead could put the client into the default tenant, or give it wider rights.
#pragma once

#include <cstdint>

#include "mqtt/access/auth/identity.h"
#include "mqtt/protocol/codec/types.h"

struct json_t;

namespace skald::auth {

enum class ServiceResult : std::uint8_t {
  allow,
  deny,
  ignore,  // no decision; the next login method or rule source decides
  failed,  // no usable answer; the failure may be temporary
};

struct LoginAnswer {
  ServiceResult result = ServiceResult::failed;
  const char* why = "";  // a literal for the log
  // The reason code that the client gets if the result is `deny`.
  codec::ReasonCode reason = codec::ReasonCode::not_authorized;
  Claims claims{};  // The client's identity, if the result is `allow`.
};

/// The JSON members that hold the claims of a token or a service's answer. Null: absent.
struct JsonClaims {
  const json_t* tenant = nullptr;
  const json_t* acl = nullptr;  // format: see given_rules.h
  const json_t* end = nullptr;  // when the login expires, in seconds since 1970
};

/// Adds the tenant, permissions and expiry in `json` to `claims`, and allows the login. Denies it
/// if the permissions or the expiry are invalid, or it has expired. `now_ms` is wall-clock time.
LoginAnswer read_claims(Claims claims, const JsonClaims& json, std::uint64_t now_ms);

/// Converts seconds, perhaps with a fraction (RFC 7519 2), to milliseconds. Returns 0 for an
/// invalid time.
std::uint64_t numeric_date_ms(const json_t* seconds);

}  // namespace skald::auth
