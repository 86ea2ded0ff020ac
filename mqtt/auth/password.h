// Reads, makes and verifies password hashes.
//
// Reads these formats:
// * "$argon2id$v=19$m=..,t=..,p=..$salt$hash" (RFC 9106)
// * "$7$iterations$salt$hash" (Mosquitto: PBKDF2, SHA-512)
// * "$6$salt$hash" (Mosquitto: SHA-512 of password and salt)
// * "SCRAM-SHA-256$iterations:salt$stored key:server key", as PostgreSQL writes it. This format
//   also serves logins by SCRAM (scram.h).
// * "$2b$cost$salt and hash", also with 2a or 2y (bcrypt)
// * "$pbkdf2-DIGEST$iterations$salt$hash"
// * "$salted-DIGEST$salt$hash": one digest of the password, with the salt before or behind it. Both
//   are tried, because EMQX's files do not tell, and its dashboard and its configuration file have
//   opposite defaults. The salt may be empty.
//
// DIGEST is md5, ripemd160, sha1, sha224, sha256, sha384 or sha512.
//
// A pure value; the caller provides the salt. Making or verifying a hash takes tens of
// milliseconds: never do it on a loop. Hashes are compared in constant time.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "config/base/result.h"

namespace skald::auth {

/// The cost of an argon2id hash (RFC 9106). The defaults are the minimum that OWASP recommends.
struct Argon2Cost {
  std::uint32_t memory_kib = 19 * 1024;
  std::uint32_t passes = 2;
  std::uint32_t lanes = 1;

  bool operator==(const Argon2Cost&) const = default;
};

/// The iteration count of new SCRAM keys. The client computes this many at each login.
inline constexpr std::uint32_t kScramIterations = 15'000;

/// The keys that a server stores for a SCRAM-SHA-256 password (RFC 5802). They do not reveal the
/// password.
struct ScramKeys {
  std::uint32_t iterations = 0;
  std::string salt;
  std::string stored_key;
  std::string server_key;
};

class PasswordHash {
 public:
  enum class Kind : std::uint8_t {
    argon2id,
    pbkdf2_sha512,
    sha512,
    scram_sha256,
    bcrypt,
    pbkdf2,
    salted
  };
  // `failed` means that the check could not run, for example for lack of memory.
  enum class Match : std::uint8_t { yes, no, failed };

  static constexpr std::size_t kSaltBytes = 16;

  /// Parses a hash in one of the formats above. The error says what is wrong, but never shows the
  /// hash. Costs beyond 1 GiB of memory, 64 passes, 64 lanes, 10,000,000 iterations or bcrypt's 16
  /// are rejected, because a typing error could stop the node.
  static Result<PasswordHash> parse(std::string_view text);
  static Result<PasswordHash> argon2id(std::string_view password, std::string_view salt,
                                       const Argon2Cost& cost = {});
  static Result<PasswordHash> pbkdf2(std::string_view password, std::string_view salt,
                                     std::uint32_t iterations);

  static Result<PasswordHash> scram(std::string_view password, std::string_view salt,
                                    std::uint32_t iterations);

  Match matches(std::string_view password) const;
  /// The text that parse() accepts.
  std::string text() const;
  Kind kind() const { return kind_; }
  /// True if a check costs more than the usual strong settings: Argon2 with 64 MiB and 4 passes,
  /// a million iterations for a result of 64 bytes, or bcrypt's 12.
  bool is_costly() const {
    if (kind_ == Kind::bcrypt) return salt_.compare(4, 2, "12") > 0;
    return std::uint64_t{cost_.memory_kib} * cost_.passes > 4 * 64 * 1024 ||
           iterations_ > 1'000'000 || hash_.size() > 64;
  }
  /// Requires: kind scram_sha256.
  ScramKeys scram() const { return {iterations_, salt_, hash_, server_key_}; }

  bool operator==(const PasswordHash&) const = default;

 private:
  static Result<PasswordHash> parse_scram(std::string_view text);
  static Result<PasswordHash> parse_bcrypt(std::string_view text);
  static Result<PasswordHash> parse_with_digest(std::string_view text);
  bool derive(std::string_view password, std::string& out) const;

  Kind kind_ = Kind::argon2id;
  Argon2Cost cost_;
  std::uint32_t iterations_ = 0;
  std::uint8_t digest_ = 0;  // for pbkdf2 and salted: an index into the table of digests
  std::string salt_;         // for bcrypt: all text before the hash
  std::string hash_;         // for scram_sha256: the stored key
  std::string server_key_;   // only for scram_sha256
};

}  // namespace skald::auth
