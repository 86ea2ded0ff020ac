// Caches the keys that a token issuer publishes at `auth.token_jwks_url`, and decides when to fetch
// them again.
//
// Pure: the shell fetches, and passes the time. Keys are fetched at startup and every kRefreshMs,
// so that withdrawn keys are no longer accepted. A token with an unknown key also triggers a fetch,
// because the issuer may have a new key. That happens at most once per kPauseMs, because anybody
// can send such tokens. When a fetch fails, the old keys stay.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "config/base/result.h"
#include "mqtt/access/auth/key_set.h"
#include "mqtt/access/auth/token.h"

namespace skald::auth {

class JwksCache {
 public:
  static constexpr std::uint64_t kRefreshMs = 300'000;
  // The minimum time between fetches that tokens trigger, and the retry delay after a failed fetch.
  static constexpr std::uint64_t kPauseMs = 5'000;

  /// Sets the URL of the keys (empty if none is configured), and schedules a fetch. Call it at
  /// startup and at each reload.
  void set_url(const std::string& url);
  const std::string& url() const { return url_; }

  /// Like TokenRules::check(), but never returns `ignore`. If the token's key is unknown but the
  /// next fetch may provide it, returns `failed`, so that the login is retried.
  LoginAnswer check(const TokenRules& rules, const std::string& token, std::uint64_t now_ms,
                    std::uint64_t wall_ms);
  /// Returns true if the caller should fetch url() now. It must then report the result to
  /// fetched().
  bool take_fetch(std::uint64_t now_ms);
  /// Handles the result of a fetch. `status` is the HTTP status, or 0 if no answer came. The caller
  /// should log the returned error.
  Status fetched(long status, std::string_view body, std::uint64_t now_ms);
  /// The time from the first to the last of the fetches that have failed in a row.
  std::uint64_t failing_ms() const { return failing_ms_; }
  std::size_t size() const { return keys_.size(); }
  /// Null until a set has been fetched from this URL. An issuer may publish an empty one.
  const KeyDigests* digests() const { return has_keys_ ? &keys_.digests() : nullptr; }

 private:
  std::string url_;
  std::optional<std::string> fetching_;  // the URL of the fetch in flight
  KeySet keys_;
  bool has_keys_ = false;
  bool failing_ = false;
  std::uint64_t fetched_ms_ = 0;  // when the last fetch has ended
  std::uint64_t failing_ms_ = 0;
  std::uint64_t due_ms_ = 0;
  std::uint64_t pause_until_ms_ = 0;  // until then, tokens trigger no fetch
};

}  // namespace skald::auth
