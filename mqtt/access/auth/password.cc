#include "mqtt/access/auth/password.h"

#include <openssl/crypto.h>

#include <algorithm>
#include <array>
#include <optional>
#include <vector>

#include "config/base/hex.h"
#include "mqtt/access/auth/base64.h"
#include "mqtt/access/auth/foreign_hash.h"
#include "mqtt/access/auth/hash_fields.h"
#include "mqtt/access/auth/password_functions.h"

namespace skald::auth {

namespace {

using hash_fields::number;
using hash_fields::split;
namespace compute = password_functions;

constexpr std::size_t kHashBytes = 32;    // length of the argon2id hashes that Skald makes
constexpr std::size_t kSha512Bytes = 64;  // hash length in both Mosquitto formats
constexpr std::size_t kMaxHashTextBytes = 2048;
constexpr std::uint32_t kMaxMemoryKib = 1 << 20;
constexpr std::uint32_t kMaxPasses = 64;
constexpr std::uint32_t kMaxLanes = 64;           // also for r and p of scrypt
constexpr std::uint64_t kMaxArgon2Kib = 8 << 20;  // over all passes
constexpr std::uint64_t kMaxScryptBlocks = 1 << 24;
constexpr std::uint32_t kMaxIterations = 10'000'000;
constexpr std::uint32_t kMaxCryptRounds = 2'000'000;
constexpr std::uint32_t kMaxBcryptCost = 16;
constexpr std::size_t kBcryptSaltEnd = 29;  // "$2b$10$" and 22 characters
constexpr std::size_t kBcryptTextBytes = 60;
constexpr std::string_view kBcryptSha256 = "bcrypt_sha256$";
constexpr std::string_view kCryptDigits =
    "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";

/// Parses three parameters such as "m=19456,t=2,p=1", in any order. All are 0 if one is out of
/// range.
Result<std::array<std::uint32_t, 3>> parameters_in(std::string_view text,
                                                   const std::array<std::string_view, 3>& names) {
  const std::vector<std::string_view> parts = split(text, ',');
  std::array<std::uint32_t, 3> values{};
  for (std::size_t i = 0; i < names.size(); ++i) {
    const auto part =
        std::ranges::find_if(parts, [&](auto one) { return one.starts_with(names[i]); });
    if (parts.size() != names.size() || part == parts.end())
      return Error{
          "password hash: its costs must be m, t and p for Argon2, and ln, r and p for scrypt"};
    values[i] = number(part->substr(names[i].size()), kMaxMemoryKib).value_or(0);
  }
  if (std::ranges::contains(values, 0U)) values = {};
  return values;
}

std::uint64_t work_of(const Argon2Cost& cost) {
  return std::uint64_t{cost.memory_kib} * cost.passes;
}
/// In blocks of 128 bytes.
std::uint64_t work_of(const ScryptCost& cost) {
  return std::uint64_t{cost.r} * cost.p << cost.log2_n;
}

Status check_cost(const Argon2Cost& cost) {
  if (cost.lanes >= 1 && cost.lanes <= kMaxLanes && cost.memory_kib >= 8 * cost.lanes &&
      cost.passes <= kMaxPasses && work_of(cost) <= kMaxArgon2Kib)
    return {};
  return Error{
      "password hash: Argon2 may have 1 GiB, 64 lanes, 64 passes, and 8 GiB in all passes"};
}

Status check_cost(const ScryptCost& cost) {
  // RFC 7914 section 2 limits N by r. Eight blocks make a KiB.
  if (cost.log2_n < std::min(16 * cost.r, 24U) && std::max(cost.r, cost.p) <= kMaxLanes &&
      work_of(cost) <= kMaxScryptBlocks && work_of(cost) / cost.p / 8 <= kMaxMemoryKib)
    return {};
  return Error{"password hash: scrypt may have 1 GiB, r and p up to 64, and N * r * p up to 2^24"};
}

/// PBKDF2 repeats all iterations for each block of its result.
std::size_t pbkdf2_blocks(std::uint8_t digest, std::size_t hash_bytes) {
  return (hash_bytes - 1) / compute::digest_bytes(digest) + 1;
}

/// True if crypt(3) could have written these digits for some bytes: no bits are left over.
bool is_crypt_text(std::string_view text) {
  constexpr std::size_t kLastDigits[] = {64, 0, 4, 16};
  return text.find_first_not_of(kCryptDigits) == std::string_view::npos &&
         (text.empty() || kCryptDigits.find(text.back()) < kLastDigits[text.size() % 4]);
}

/// Mosquitto's "$6$" is base64, whose last digit is never one of crypt(3).
bool is_of_crypt(std::string_view text) {
  return text.starts_with("$1$") || text.starts_with("$5$") || text.starts_with("$y$") ||
         (text.starts_with("$6$") && kCryptDigits.find(text.back()) < 4);
}

}  // namespace

/// Parses "SCRAM-SHA-256$iterations:salt$stored key:server key".
Result<PasswordHash> PasswordHash::parse_scram(std::string_view text) {
  const std::vector<std::string_view> parts = split(text, '$');
  const Error wrong{"password hash: SCRAM keys are incomplete, not base64, or out of range"};
  if (parts.size() != 3) return wrong;
  const std::vector<std::string_view> cost = split(parts[1], ':');
  const std::vector<std::string_view> keys = split(parts[2], ':');
  if (cost.size() != 2 || keys.size() != 2) return wrong;
  const auto iterations = number(cost[0], kMaxIterations);
  const auto salt = from_base64(cost[1]);
  const auto stored = from_base64(keys[0]);
  const auto server = from_base64(keys[1]);
  if (!iterations || !salt || salt->empty() || !stored || !server) return wrong;
  if (stored->size() != compute::kScramBytes || server->size() != compute::kScramBytes)
    return wrong;
  PasswordHash read;
  read.kind_ = Kind::scram_sha256;
  read.iterations_ = *iterations;
  read.salt_ = *salt;
  read.hash_ = *stored;
  read.server_key_ = *server;
  return read;
}

Result<PasswordHash> PasswordHash::parse_bcrypt(std::string_view text) {
  PasswordHash read;
  read.kind_ = text.starts_with(kBcryptSha256) ? Kind::bcrypt_sha256 : Kind::bcrypt;
  if (read.kind_ == Kind::bcrypt_sha256) text.remove_prefix(kBcryptSha256.size());
  const std::string_view version = text.substr(0, 4);
  if (version != "$2a$" && version != "$2b$" && version != "$2y$")
    return Error{"password hash: the versions of bcrypt are 2a, 2b and 2y"};
  if (text.size() != kBcryptTextBytes || text[6] != '$' ||
      text.find_first_not_of(kCryptDigits, 7) != std::string_view::npos) {
    return Error{"password hash: the bcrypt hash is incomplete or damaged"};
  }
  if (number(text.substr(4, 2), kMaxBcryptCost).value_or(0) < 4) {
    return Error{"password hash: the cost of bcrypt must be from 4 to 16"};
  }
  read.salt_ = text.substr(0, kBcryptSaltEnd);
  read.hash_ = text.substr(kBcryptSaltEnd);
  return read;
}

/// Parses "$ID$salt$hash". Before the salt, 5 and 6 may have "rounds=N$", and y has its cost.
Result<PasswordHash> PasswordHash::parse_crypt(std::string_view text) {
  const std::vector<std::string_view> parts = split(text, '$');
  const Error damaged{"password hash: the hash of crypt(3) is incomplete or damaged"};
  if (parts.size() != 4 && parts.size() != 5) return damaged;
  const char id = text[1];
  const std::string_view cost = parts.size() == 5 ? parts[2] : "";
  const std::string_view salt = parts[parts.size() - 2];
  const auto is_refused = [](char c) {  // by libxcrypt
    return c <= ' ' || c > '~' || std::string_view("!*:;\\").contains(c);
  };
  if (parts.back().size() != (id == '1'   ? 22U
                              : id == '6' ? 86U
                                          : 43U) ||
      !is_crypt_text(parts.back()) ||
      salt.size() > (id == '1'   ? 8U
                     : id == 'y' ? 86U
                                 : 16U) ||
      std::ranges::any_of(salt, is_refused) || salt.starts_with("rounds="))
    return damaged;
  PasswordHash read;
  read.kind_ = Kind::crypt;
  read.hash_ = parts.back();
  read.salt_ = text.substr(0, text.size() - read.hash_.size());
  if (id == 'y') {
    // Only the costs that crypt_gensalt(3) writes: the flavour, and a digit each for N and r.
    if (cost.size() != 3 || cost[0] != 'j' || kCryptDigits.find(cost[1]) - 9 > 8 ||
        (cost[2] != '5' && cost[2] != 'T'))
      return Error{"password hash: the cost of yescrypt must be from j75 to jFT"};
    read.scrypt_ = {static_cast<std::uint32_t>(kCryptDigits.find(cost[1]) + 1),
                    cost[2] == 'T' ? 32U : 8U, 1};
    if (!is_crypt_text(salt)) return damaged;
  } else if (parts.size() == 5) {
    if (id == '1' || !cost.starts_with("rounds=") || cost.starts_with("rounds=0")) return damaged;
    read.iterations_ = number(cost.substr(7), kMaxCryptRounds).value_or(0);
    if (read.iterations_ < 1000) return Error{"password hash: rounds must be from 1000 to 2000000"};
  }
  return read;
}

Result<PasswordHash> PasswordHash::parse_scrypt(std::string_view text) {
  const std::vector<std::string_view> parts = split(text, '$');
  const auto salt = from_base64(parts[parts.size() - 2]);
  const auto hash = from_base64(parts.back());
  if (parts.size() != 5 || !salt || !hash || hash->size() < 16)
    return Error{"password hash: salt or hash is incomplete or not base64"};
  const auto costs = parameters_in(parts[2], {"ln=", "r=", "p="});
  SKALD_RETURN_IF_ERROR(costs);
  const auto [log2_n, r, p] = *costs;
  PasswordHash read;
  read.kind_ = Kind::scrypt;
  read.scrypt_ = {log2_n, r, p};
  SKALD_RETURN_IF_ERROR(check_cost(read.scrypt_));
  read.salt_ = *salt;
  read.hash_ = *hash;
  return read;
}

/// Parses "$salted-DIGEST$salt$hash". After "$pbkdf2-" and "PBKDF2$", iterations precede the salt.
Result<PasswordHash> PasswordHash::parse_with_digest(std::string_view text) {
  PasswordHash read;
  read.kind_ = text[0] == 'P'   ? Kind::pbkdf2_either_salt
               : text[1] == 'p' ? Kind::pbkdf2
                                : Kind::salted;
  const std::vector<std::string_view> parts =
      split(text.substr(text.find_first_of("-$", 1) + 1), '$');
  const auto* digest = std::ranges::find(compute::kDigestNames, parts[0]);
  if (digest == std::end(compute::kDigestNames)) {
    return Error{
        "password hash: the digests are md5, ripemd160, sha1, sha224, sha256, sha384 and sha512"};
  }
  read.digest_ = static_cast<std::uint8_t>(digest - compute::kDigestNames);
  const Error damaged{"password hash: salt or hash is incomplete or not base64"};
  const bool iterates = read.kind_ != Kind::salted;
  if (parts.size() != (iterates ? 4U : 3U)) return damaged;
  const auto salt = from_base64(parts[parts.size() - 2]);
  const auto hash = from_base64(parts.back());
  if (!salt || !hash || (!iterates && hash->size() != compute::digest_bytes(read.digest_)))
    return damaged;
  if (hash->size() < 16) return Error{"password hash: shorter than 16 bytes"};
  read.salt_ = *salt;
  read.hash_ = *hash;
  if (!iterates) return read;
  const auto most =
      static_cast<std::uint32_t>(kMaxIterations / pbkdf2_blocks(read.digest_, hash->size()) /
                                 (read.kind_ == Kind::pbkdf2 ? 1 : 2));
  const auto iterations = number(parts[1], most);
  if (!iterations)
    return Error{"password hash: iterations must be from 1 to " + std::to_string(most)};
  read.iterations_ = *iterations;
  return read;
}

Result<PasswordHash> PasswordHash::parse(std::string_view text) {
  // Base64 padding does not count, because text() may add some, and its result must parse again.
  const auto is_too_long = [](std::string_view one) {
    return one.size() - std::ranges::count(one, '=') > kMaxHashTextBytes;
  };
  const Result<std::string> own = is_too_long(text) ? std::string(text) : translate_hash(text);
  SKALD_RETURN_IF_ERROR(own);
  if (is_too_long(*own))
    return Error{"password hash: longer than " + std::to_string(kMaxHashTextBytes) + " characters"};
  return parse_own(*own);
}

Result<PasswordHash> PasswordHash::parse_own(std::string_view text) {
  if (text.starts_with("SCRAM-SHA-256$")) return parse_scram(text);
  if (text.starts_with("$2") || text.starts_with(kBcryptSha256)) return parse_bcrypt(text);
  if (text.starts_with("$pbkdf2-") || text.starts_with("$salted-") || text.starts_with("PBKDF2$"))
    return parse_with_digest(text);
  if (text.starts_with("$scrypt$")) return parse_scrypt(text);
  if (is_of_crypt(text)) return parse_crypt(text);
  PasswordHash read;
  if (text.starts_with('*')) {
    read.kind_ = Kind::sha1_twice;
    read.hash_ = hash_fields::bytes_of_hex(text.substr(1));
    if (read.hash_.size() == compute::digest_bytes(compute::kSha1)) return read;
  }
  const std::vector<std::string_view> parts = split(text, '$');
  const Error unknown{
      "not a password hash: make one with `skald passwd`, or use one of mosquitto_passwd or "
      "another "
      "program that docs/guides/users.md#password-hashes lists"};
  if (parts.size() < 4 || !parts[0].empty()) return unknown;
  std::string_view salt;
  std::string_view hash;
  const bool is_argon2 = parts[1] == "argon2id" || parts[1] == "argon2i";
  if (is_argon2 && parts.size() == 6) {
    if (parts[2] != "v=19") return Error{"password hash: Argon2 must have version 19"};
    const auto costs = parameters_in(parts[3], {"m=", "t=", "p="});
    SKALD_RETURN_IF_ERROR(costs);
    const auto [memory_kib, passes, lanes] = *costs;
    read.kind_ = parts[1] == "argon2id" ? Kind::argon2id : Kind::argon2i;
    read.cost_ = {memory_kib, passes, lanes};
    SKALD_RETURN_IF_ERROR(check_cost(read.cost_));
    salt = parts[4];
    hash = parts[5];
  } else if (parts[1] == "7" && parts.size() == 5) {
    const auto iterations = number(parts[2], kMaxIterations);
    if (!iterations) return Error{"password hash: iterations must be from 1 to 10000000"};
    read.kind_ = Kind::pbkdf2_sha512;
    read.iterations_ = *iterations;
    salt = parts[3];
    hash = parts[4];
  } else if (parts[1] == "6" && parts.size() == 4) {
    read.kind_ = Kind::sha512;
    salt = parts[2];
    hash = parts[3];
  } else {
    return unknown;
  }
  const auto salt_bytes = from_base64(salt);
  const auto hash_bytes = from_base64(hash);
  // argon2 itself takes no salt below 8 bytes; an empty hash would match anything.
  const std::size_t least_salt = is_argon2 ? 8 : 1;
  const bool sizes = salt_bytes && hash_bytes && salt_bytes->size() >= least_salt &&
                     (is_argon2 ? hash_bytes->size() >= 16 : hash_bytes->size() == kSha512Bytes);
  if (!sizes) return Error{"password hash: salt or hash is incomplete or not base64"};
  read.salt_ = *salt_bytes;
  read.hash_ = *hash_bytes;
  return read;
}

Result<PasswordHash> PasswordHash::argon2id(std::string_view password, std::string_view salt,
                                            const Argon2Cost& cost) {
  SKALD_RETURN_IF_ERROR(check_cost(cost));
  PasswordHash made;
  made.cost_ = cost;
  made.salt_ = std::string(salt);
  made.hash_.resize(kHashBytes);
  std::string hash(kHashBytes, '\0');
  if (!made.derive(password, hash)) return Error{"cannot hash the password: not enough memory?"};
  made.hash_ = std::move(hash);
  return made;
}

Result<PasswordHash> PasswordHash::pbkdf2(std::string_view password, std::string_view salt,
                                          std::uint32_t iterations) {
  PasswordHash made;
  made.kind_ = Kind::pbkdf2_sha512;
  made.iterations_ = iterations;
  made.salt_ = std::string(salt);
  std::string hash(kSha512Bytes, '\0');
  if (!made.derive(password, hash)) return Error{"cannot hash the password"};
  made.hash_ = std::move(hash);
  return made;
}

Result<PasswordHash> PasswordHash::scram(std::string_view password, std::string_view salt,
                                         std::uint32_t iterations) {
  PasswordHash made;
  made.kind_ = Kind::scram_sha256;
  made.iterations_ = iterations;
  made.salt_ = std::string(salt);
  if (!compute::scram_keys(password, salt, iterations, made.hash_, made.server_key_)) {
    return Error{"cannot hash the password"};
  }
  return made;
}

bool PasswordHash::derive(std::string_view password, std::string& out) const {
  std::string other;
  switch (kind_) {
    case Kind::argon2id:
    case Kind::argon2i:
      return compute::argon2_raw(kind_ == Kind::argon2id, password, salt_, cost_, out);
    case Kind::scrypt:
      return compute::scrypt_raw(password, salt_, scrypt_, out);
    case Kind::bcrypt:
    case Kind::crypt:
      return compute::crypt_raw(password, salt_, out);
    case Kind::bcrypt_sha256:
      return compute::digest_both(compute::kSha256, password, {}, other) &&
             compute::crypt_raw(hex_text(other), salt_, out);
    case Kind::pbkdf2:
    case Kind::pbkdf2_either_salt:
      return compute::pbkdf2_raw(digest_, password, salt_, iterations_, out);
    case Kind::pbkdf2_sha512:
      return compute::pbkdf2_raw(compute::kSha512, password, salt_, iterations_, out);
    case Kind::sha512:
      return compute::digest_both(compute::kSha512, password, salt_, out);
    case Kind::salted:
      return compute::digest_both(digest_, password, salt_, out);
    case Kind::sha1_twice:
      return compute::digest_both(compute::kSha1, password, {}, other) &&
             compute::digest_both(compute::kSha1, other, {}, out);
    case Kind::scram_sha256:
      return compute::scram_keys(password, salt_, iterations_, out, other);
  }
  return false;
}

PasswordHash::Match PasswordHash::matches(std::string_view password) const {
  std::string derived(hash_.size(), '\0');
  const auto is_same = [&] {
    return CRYPTO_memcmp(derived.data(), hash_.data(), hash_.size()) == 0;
  };
  if (hash_.empty() || !derive(password, derived)) return Match::failed;
  // libxcrypt has seen only a part of such a password. For bcrypt, 72 bytes are all that counts.
  if ((kind_ == Kind::bcrypt || kind_ == Kind::crypt) && password.contains('\0')) return Match::no;
  if (kind_ == Kind::crypt && password.size() > compute::kCryptPasswordBytes) return Match::no;
  if (is_same()) return Match::yes;
  // Two formats have a second reading.
  if (kind_ != Kind::salted && kind_ != Kind::pbkdf2_either_salt) return Match::no;
  const bool done =
      kind_ == Kind::salted
          ? compute::digest_both(digest_, salt_, password, derived)
          : compute::pbkdf2_raw(digest_, password, base64(salt_, true), iterations_, derived);
  return !done ? Match::failed : is_same() ? Match::yes : Match::no;
}

bool PasswordHash::is_costly() const {
  constexpr std::uint64_t kScryptBlocks = 1 << 20;  // OWASP's N = 2^17 and r = 8
  switch (kind_) {
    case Kind::bcrypt:
    case Kind::bcrypt_sha256:
      return salt_.compare(4, 2, "12") > 0;
    case Kind::scrypt:
    case Kind::crypt:
      // The longest password makes a round of SHA-crypt five times as slow.
      return work_of(scrypt_) > kScryptBlocks || iterations_ > 200'000;
    case Kind::pbkdf2:
    case Kind::pbkdf2_either_salt:
      // A million blocks of SHA-512, or two million of SHA-256.
      return std::uint64_t{iterations_} * pbkdf2_blocks(digest_, hash_.size()) *
                     compute::digest_bytes(digest_) * (kind_ == Kind::pbkdf2 ? 1 : 2) >
                 64'000'000 ||
             hash_.size() > 64;
    default:
      return work_of(cost_) > 4 * 64 * 1024 || iterations_ > 1'000'000 || hash_.size() > 64;
  }
}

std::string PasswordHash::text() const {
  const std::string digest(compute::kDigestNames[digest_]);
  switch (kind_) {
    case Kind::argon2id:
    case Kind::argon2i:
      return (kind_ == Kind::argon2id ? "$argon2id$v=19$m=" : "$argon2i$v=19$m=") +
             std::to_string(cost_.memory_kib) + ",t=" + std::to_string(cost_.passes) +
             ",p=" + std::to_string(cost_.lanes) + "$" + base64(salt_, false) + "$" +
             base64(hash_, false);
    case Kind::pbkdf2_sha512:
      return "$7$" + std::to_string(iterations_) + "$" + base64(salt_, true) + "$" +
             base64(hash_, true);
    case Kind::sha512:
      return "$6$" + base64(salt_, true) + "$" + base64(hash_, true);
    case Kind::scram_sha256:
      return "SCRAM-SHA-256$" + std::to_string(iterations_) + ":" + base64(salt_, true) + "$" +
             base64(hash_, true) + ":" + base64(server_key_, true);
    case Kind::bcrypt:
    case Kind::crypt:
      return salt_ + hash_;
    case Kind::bcrypt_sha256:
      return std::string(kBcryptSha256) + salt_ + hash_;
    case Kind::scrypt:
      return "$scrypt$ln=" + std::to_string(scrypt_.log2_n) + ",r=" + std::to_string(scrypt_.r) +
             ",p=" + std::to_string(scrypt_.p) + "$" + base64(salt_, false) + "$" +
             base64(hash_, false);
    case Kind::sha1_twice:
      return "*" + hex_text(hash_);
    case Kind::pbkdf2_either_salt:
      return "PBKDF2$" + digest + "$" + std::to_string(iterations_) + "$" + base64(salt_, true) +
             "$" + base64(hash_, true);
    case Kind::pbkdf2:
      return "$pbkdf2-" + digest + "$" + std::to_string(iterations_) + "$" + base64(salt_, false) +
             "$" + base64(hash_, false);
    case Kind::salted:
      return "$salted-" + digest + "$" + base64(salt_, false) + "$" + base64(hash_, false);
  }
  return {};
}

}  // namespace skald::auth
