// The computations behind password hashes, as OpenSSL, libargon2 and libxcrypt provide them.
//
// Pure. The caller bounds the costs (password.h). Each function fills `out`, whose size says how
// many bytes are wanted. It returns false if it could not run, for example for lack of memory.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "mqtt/access/auth/password.h"

namespace skald::auth::password_functions {

/// A `digest` is an index into this table.
inline constexpr std::string_view kDigestNames[] = {"md5",    "ripemd160", "sha1",  "sha224",
                                                    "sha256", "sha384",    "sha512"};
inline constexpr std::uint8_t kSha1 = 2;
inline constexpr std::uint8_t kSha256 = 4;
inline constexpr std::uint8_t kSha512 = 6;
inline constexpr std::size_t kScramBytes = 32;
/// libxcrypt refuses longer passwords. That also bounds SHA-crypt, whose time grows with them.
inline constexpr std::size_t kCryptPasswordBytes = 511;

std::size_t digest_bytes(std::uint8_t digest);
/// One digest of `first` and then `second`. It sets the size of `out`, which may be `first`.
bool digest_both(std::uint8_t digest, std::string_view first, std::string_view second,
                 std::string& out);
bool pbkdf2_raw(std::uint8_t digest, std::string_view password, std::string_view salt,
                std::uint32_t iterations, std::string& out);
/// Argon2id, or else Argon2i.
bool argon2_raw(bool is_id, std::string_view password, std::string_view salt,
                const Argon2Cost& cost, std::string& out);
bool scrypt_raw(std::string_view password, std::string_view salt, const ScryptCost& cost,
                std::string& out);
/// The text that crypt(3) appends to `setting`. It sees the password only up to its first NUL.
bool crypt_raw(std::string_view password, std::string setting, std::string& out);
/// Derives StoredKey and ServerKey from the password (RFC 5802 section 3), and sets their sizes.
bool scram_keys(std::string_view password, std::string_view salt, std::uint32_t iterations,
                std::string& stored_key, std::string& server_key);

}  // namespace skald::auth::password_functions
