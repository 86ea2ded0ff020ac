// Holds a token issuer's keys, and verifies signatures with them (RFC 7515).
//
// Pure. Accepts signatures by HS, RS and ES algorithms, each only with a key of its own kind: a
// public RSA key never serves as the secret of an HS algorithm. Keys and addresses inside a token
// are ignored. Only one thread at a time may use a set: librhonabwy does not say that it allows
// more.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "config/base/result.h"
#include "mqtt/access/auth/login_answer.h"

namespace skald::auth {

using KeyDigests = std::vector<std::uint64_t>;

class KeySet {
 public:
  static constexpr std::size_t kMaxKeys = 64;
  /// The shortest secret for HS algorithms, in bytes. Anybody who sees a token could brute-force a
  /// shorter one.
  static constexpr std::size_t kLeastSecret = 32;

  /// Parses a key file: PEM public keys and certificates, a JWK, or a JWK set. Any other text is
  /// taken as an HMAC secret. Returns an error if a key is not acceptable.
  static Result<KeySet> of_file(std::string_view text);
  /// Parses a JWK set that an issuer publishes (RFC 7517 5). Unusable keys are skipped, because the
  /// operator cannot change them. Symmetric secrets are skipped, too, because anybody can fetch
  /// them.
  static Result<KeySet> published(std::string_view text);

  KeySet();
  KeySet(KeySet&&) noexcept;
  KeySet& operator=(KeySet&&) noexcept;
  ~KeySet();

  struct Verified {
    /// One of allow, deny and ignore. `ignore` means that no key verifies the token and none has
    /// its `kid`, so the caller may try another set.
    ServiceResult result = ServiceResult::deny;
    const char* why = "";  // a literal for the log
    std::string payload{};
    std::uint64_t key = 0;  // the digest of the key that has signed it
  };
  Verified verify(const std::string& token) const;
  std::size_t size() const;
  /// One for each key, whatever its format and name. Any thread may read them.
  const KeyDigests& digests() const { return digests_; }

 private:
  struct Key;

  Status add(const json_t* jwk);
  Status add_json(const json_t* json);
  Status add_pem(std::string_view text);
  Status add_secret(std::string_view secret);

  std::vector<Key> keys_;
  KeyDigests digests_;  // in the order of keys_
};

}  // namespace skald::auth
