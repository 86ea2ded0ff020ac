// Checks JSON Web Tokens (RFC 7519) that clients send as their password, and reads their claims.
//
// Pure: callers pass keys and time. A check takes up to 0.5 ms, which is too long for a loop. Only
// one thread at a time may check tokens (key_set.h).
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "mqtt/access/auth/key_set.h"
#include "mqtt/access/auth/login_answer.h"

namespace skald::auth {

class TokenRules {
 public:
  struct Options {
    std::string issuer{};    // the issuer (`iss`) that tokens must name; empty: not checked
    std::string audience{};  // the audience (`aud`) that tokens must name; see lacks_audience()
    std::string user_claim = "sub";
    std::string tenant_claim = "tenant";
    bool fetches_keys = false;  // further keys come from a URL
    bool takes_any_audience = false;
  };

  /// `keys` come from `auth.token_file`, and may be empty.
  TokenRules(KeySet keys, Options options);

  /// True if a password is probably meant as a token.
  static bool looks_like_token(std::string_view password);
  /// The JSON text of the token's claims, *unverified*.
  static std::string claims_in(std::string_view token);
  /// The tenant that the token names, *unverified*; empty if it names none. Any thread may call it.
  std::string claimed_tenant(std::string_view token) const;
  /// Verifies the token and reads its claims. The result is `ignore` if the token's key is neither
  /// among the configured keys nor among `fetched`. `now_ms` is wall-clock time.
  LoginAnswer check(const std::string& token, const KeySet& fetched, std::uint64_t now_ms) const;
  /// Why a token that was valid is so no longer: a literal, or null. `fetched` is absent if those
  /// keys are not known, and then no key counts as withdrawn. Any thread may call it.
  const char* why_untrusted(const TokenOrigin& token,
                            const std::optional<KeyDigests>& fetched) const;
  /// True if the token names an audience, but none is configured. check() lets that pass, because
  /// the refusal (RFC 7519 4.1.3) needs Feature::token_audience. Any thread may call it.
  bool lacks_audience(const TokenOrigin& token) const;

 private:
  const char* why_foreign(const TokenOrigin& token) const;
  LoginAnswer read(const KeySet::Verified& verified, std::uint64_t now_ms) const;

  KeySet keys_;
  Options options_;
  std::uint64_t issuer_, audience_;  // the digests of those options
};
using TokenRulesRef = std::shared_ptr<const TokenRules>;

}  // namespace skald::auth
