// Checks JSON Web Tokens (RFC 7519) that clients send as their password, and reads their claims.
//
// Pure: callers pass keys and time. A check takes up to 0.5 ms, which is too long for a loop. Only
// one thread at a time may check tokens (key_set.h).
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "mqtt/auth/key_set.h"
#include "mqtt/auth/login_answer.h"

namespace skald::auth {

class TokenRules {
 public:
  struct Options {
    std::string issuer{};    // the issuer (`iss`) that tokens must name; empty: not checked
    std::string audience{};  // the audience (`aud`) that tokens must name; empty: not checked
    std::string user_claim = "sub";
    std::string tenant_claim = "tenant";
  };

  /// `keys` come from `auth.token_file`, and may be empty.
  TokenRules(KeySet keys, Options options) : keys_(std::move(keys)), options_(std::move(options)) {}

  /// True if a password is probably meant as a token.
  static bool looks_like_token(std::string_view password);
  /// The JSON text of the token's claims, *unverified*.
  static std::string claims_in(std::string_view token);
  /// The tenant that the token names, *unverified*; empty if it names none. Any thread may call it.
  std::string claimed_tenant(std::string_view token) const;
  /// Verifies the token and reads its claims. The result is `ignore` if the token's key is neither
  /// among the configured keys nor among `fetched`. `now_ms` is wall-clock time.
  LoginAnswer check(const std::string& token, const KeySet& fetched, std::uint64_t now_ms) const;

 private:
  LoginAnswer read(std::string_view payload, std::uint64_t now_ms) const;

  KeySet keys_;
  Options options_;
};
using TokenRulesRef = std::shared_ptr<const TokenRules>;

}  // namespace skald::auth
