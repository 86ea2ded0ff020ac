// Reads, makes and verifies password hashes.
//
// Reads these formats:
// * "$argon2id$v=19$m=..,t=..,p=..$salt$hash" (RFC 9106), also with argon2i
// * "$7$iterations$salt$hash" (Mosquitto: PBKDF2, SHA-512)
// * "$6$salt$hash" (Mosquitto: SHA-512 of password and salt)
// * "SCRAM-SHA-256$iterations:salt$stored key:server key", as PostgreSQL writes it. This format
//   also serves logins by SCRAM (scram.h).
// * "$2b$cost$salt and hash", also with 2a or 2y (bcrypt)
// * "$pbkdf2-DIGEST$iterations$salt$hash"
// * "$salted-DIGEST$salt$hash": one digest of the password, with the salt before or behind it. Both
//   are tried, because EMQX's files do not tell, and its dashboard and its configuration file have
//   opposite defaults. The salt may be empty.
// * "$scrypt$ln=..,r=..,p=..$salt$hash" (RFC 7914; N is 2 to the power of ln)
// * "$1$", "$5$", "$6$" and "$y$" of crypt(3)
// * "bcrypt_sha256$" and a bcrypt hash (Django: of the password's SHA-256 in hexadecimal)
// * "*" and 40 hexadecimal digits (PASSWORD() of MariaDB: SHA-1, twice)
// * "PBKDF2$DIGEST$iterations$salt$hash" (mosquitto-go-auth). The salt is tried decoded and as it
//   stands, because the text does not tell.
// * those that foreign_hash.h translates into one of the above
//
// DIGEST is md5, ripemd160, sha1, sha224, sha256, sha384 or sha512.
//
// A pure value; the caller provides the salt. Making or verifying a hash takes up to
// seconds: never do it on a loop. Hashes are compared in constant time.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "config/base/release.h"
#include "config/base/result.h"

namespace skald::auth {

/// The cost of an argon2id hash (RFC 9106). The defaults are the minimum that OWASP recommends.
struct Argon2Cost {
  std::uint32_t memory_kib = 19 * 1024;
  std::uint32_t passes = 2;
  std::uint32_t lanes = 1;

  bool operator==(const Argon2Cost&) const = default;
};

/// The cost of a scrypt hash (RFC 7914). It takes 128 * N * r bytes, p times in a row.
struct ScryptCost {
  std::uint32_t log2_n = 0;
  std::uint32_t r = 0;
  std::uint32_t p = 0;

  bool operator==(const ScryptCost&) const = default;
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
    salted,
    // From here on, see level().
    argon2i,
    scrypt,
    crypt,
    bcrypt_sha256,
    sha1_twice,
    pbkdf2_either_salt
  };
  // `failed` means that the check could not run, for example for lack of memory.
  enum class Match : std::uint8_t { yes, no, failed };

  static constexpr std::size_t kSaltBytes = 16;

  /// Parses a hash in one of the formats above. The error says what is wrong, but never shows the
  /// hash. It rejects costs beyond 1 GiB of memory or some seconds, because a typing error or a row
  /// of a database could stop the node (docs/guides/users.md#password-hashes has the bounds).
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
  /// The lowest level at which all nodes can read text(); 0 for any.
  std::uint32_t level() const {
    return kind_ > Kind::salted ? rule_of(Feature::foreign_hashes).level : 0;
  }
  /// True if a check costs more than the usual strong settings, which take under a second.
  bool is_costly() const;
  /// Requires: kind scram_sha256.
  ScramKeys scram() const { return {iterations_, salt_, hash_, server_key_}; }

  bool operator==(const PasswordHash&) const = default;

 private:
  static Result<PasswordHash> parse_scram(std::string_view text);
  static Result<PasswordHash> parse_bcrypt(std::string_view text);
  static Result<PasswordHash> parse_with_digest(std::string_view text);
  static Result<PasswordHash> parse_crypt(std::string_view text);
  static Result<PasswordHash> parse_scrypt(std::string_view text);
  static Result<PasswordHash> parse_own(std::string_view text);
  bool derive(std::string_view password, std::string& out) const;

  Kind kind_ = Kind::argon2id;
  Argon2Cost cost_;
  ScryptCost scrypt_;  // also for yescrypt
  std::uint32_t iterations_ = 0;
  std::uint8_t digest_ = 0;  // an index into kDigestNames (password_functions.h)
  std::string salt_;         // for bcrypt and crypt: all text before the hash
  std::string hash_;         // for scram_sha256: the stored key
  std::string server_key_;   // only for scram_sha256
};

}  // namespace skald::auth
