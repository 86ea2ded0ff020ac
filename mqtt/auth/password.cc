#include "mqtt/auth/password.h"

#include <argon2.h>
#include <crypt.h>
#include <gsasl.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <sys/mman.h>

#include <algorithm>
#include <charconv>
#include <limits>
#include <memory>
#include <optional>
#include <vector>

#include "mqtt/auth/base64.h"

namespace skald::auth {

namespace {

constexpr std::size_t kHashBytes = 32;    // length of the argon2id hashes that Skald makes
constexpr std::size_t kSha512Bytes = 64;  // hash length in both Mosquitto formats
constexpr std::size_t kScramBytes = 32;
constexpr std::size_t kMaxHashTextBytes = 2048;
constexpr std::uint32_t kMaxMemoryKib = 1 << 20;
constexpr std::uint32_t kMaxPasses = 64;
constexpr std::uint32_t kMaxLanes = 64;
constexpr std::uint32_t kMaxIterations = 10'000'000;
constexpr std::uint32_t kMaxBcryptCost = 16;
constexpr std::size_t kBcryptSaltEnd = 29;  // "$2b$10$" and 22 characters
constexpr std::size_t kBcryptTextBytes = 60;
constexpr std::size_t kBcryptPasswordBytes = 72;  // bcrypt ignores the rest

struct NamedDigest {
  std::string_view name;
  const EVP_MD* (*get)();
};
constexpr NamedDigest kDigests[] = {{"md5", EVP_md5},       {"ripemd160", EVP_ripemd160},
                                    {"sha1", EVP_sha1},     {"sha224", EVP_sha224},
                                    {"sha256", EVP_sha256}, {"sha384", EVP_sha384},
                                    {"sha512", EVP_sha512}};

std::vector<std::string_view> split(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  for (;;) {
    const std::size_t at = text.find(separator);
    parts.push_back(text.substr(0, at));
    if (at == std::string_view::npos) return parts;
    text.remove_prefix(at + 1);
  }
}

/// Parses all of `text` as a number from 1 to `max`.
std::optional<std::uint32_t> number(std::string_view text, std::uint32_t max) {
  std::uint32_t value = 0;
  const auto [rest, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || rest != text.data() + text.size()) return std::nullopt;
  if (value == 0 || value > max) return std::nullopt;
  return value;
}

/// Parses argon2 parameters such as "m=19456,t=2,p=1".
std::optional<Argon2Cost> parse_cost(std::string_view text) {
  const std::vector<std::string_view> parts = split(text, ',');
  if (parts.size() != 3) return std::nullopt;
  if (!parts[0].starts_with("m=") || !parts[1].starts_with("t=") || !parts[2].starts_with("p=")) {
    return std::nullopt;
  }
  const auto memory = number(parts[0].substr(2), kMaxMemoryKib);
  const auto passes = number(parts[1].substr(2), kMaxPasses);
  const auto lanes = number(parts[2].substr(2), kMaxLanes);
  if (!memory || !passes || !lanes || *memory < 8 * *lanes) return std::nullopt;
  return Argon2Cost{.memory_kib = *memory, .passes = *passes, .lanes = *lanes};
}

const unsigned char* bytes(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}
unsigned char* bytes(std::string& text) { return reinterpret_cast<unsigned char*>(text.data()); }

/// Argon2 needs many megabytes for a moment. They bypass the allocator, which would keep them.
int map_memory(std::uint8_t** memory, std::size_t size) {
  void* const mapped = mmap(nullptr, size, PROT_READ | PROT_WRITE,
                            MAP_PRIVATE | MAP_ANONYMOUS | MAP_POPULATE, -1, 0);
  *memory = mapped == MAP_FAILED ? nullptr : static_cast<std::uint8_t*>(mapped);
  return *memory == nullptr ? ARGON2_MEMORY_ALLOCATION_ERROR : ARGON2_OK;
}

bool argon2id_raw(std::string_view password, std::string_view salt, const Argon2Cost& cost,
                  std::string& out) {
  argon2_context context{};
  context.out = bytes(out);
  context.outlen = static_cast<std::uint32_t>(out.size());
  // The casts are safe: argon2 writes to these buffers only under flags that are not set here.
  context.pwd = const_cast<unsigned char*>(bytes(password));
  context.pwdlen = static_cast<std::uint32_t>(password.size());
  context.salt = const_cast<unsigned char*>(bytes(salt));
  context.saltlen = static_cast<std::uint32_t>(salt.size());
  context.t_cost = cost.passes;
  context.m_cost = cost.memory_kib;
  context.lanes = cost.lanes;
  context.threads = 1;  // the caller decides how many cores logins may take
  context.version = ARGON2_VERSION_13;
  context.allocate_cbk = map_memory;
  context.free_cbk = [](std::uint8_t* memory, std::size_t size) { munmap(memory, size); };
  return argon2_ctx(&context, Argon2_id) == ARGON2_OK;
}

bool bcrypt_raw(std::string_view password, std::string setting, std::string& out) {
  // For 2a, libxcrypt alters the hashes of some passwords with bytes of 0xff. Other libraries
  // compute the same for 2a and 2b.
  setting[2] = 'b';
  const auto memory = std::make_unique<crypt_data>();
  const std::string phrase(password.substr(0, kBcryptPasswordBytes));
  const char* const text = crypt_rn(phrase.c_str(), setting.c_str(), memory.get(), sizeof *memory);
  if (text == nullptr || std::string_view(text).size() != kBcryptTextBytes) return false;
  out = text + kBcryptSaltEnd;
  return true;
}

bool digest_both(const EVP_MD* digest, std::string_view first, std::string_view second,
                 std::string& out) {
  EVP_MD_CTX* context = EVP_MD_CTX_new();
  if (context == nullptr) return false;
  unsigned int size = 0;
  const bool done = EVP_DigestInit_ex(context, digest, nullptr) == 1 &&
                    EVP_DigestUpdate(context, first.data(), first.size()) == 1 &&
                    EVP_DigestUpdate(context, second.data(), second.size()) == 1 &&
                    EVP_DigestFinal_ex(context, bytes(out), &size) == 1;
  EVP_MD_CTX_free(context);
  return done && size == out.size();
}

bool hmac_sha256(std::string_view key, std::string_view text, std::string& out) {
  out.resize(kScramBytes);
  return HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), bytes(text), text.size(),
              bytes(out), nullptr) != nullptr;
}

/// Derives StoredKey and ServerKey from the password (RFC 5802 section 3).
bool scram_keys(std::string_view password, std::string_view salt, std::uint32_t iterations,
                std::string& stored_key, std::string& server_key) {
  std::string salted(kScramBytes, '\0');
  std::string client_key;
  stored_key.resize(kScramBytes);
  return PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()), bytes(salt),
                           static_cast<int>(salt.size()), static_cast<int>(iterations),
                           EVP_sha256(), kScramBytes, bytes(salted)) == 1 &&
         hmac_sha256(salted, "Client Key", client_key) &&
         hmac_sha256(salted, "Server Key", server_key) &&
         EVP_Digest(client_key.data(), client_key.size(), bytes(stored_key), nullptr, EVP_sha256(),
                    nullptr) == 1;
}

/// Applies SASLprep (RFC 4013), as clients do before they send or hash a non-ASCII password.
std::string prepared(std::string_view password) {
  char* out = nullptr;
  const std::string text(password);
  if (gsasl_saslprep(text.c_str(), GSASL_ALLOW_UNASSIGNED, &out, nullptr) != GSASL_OK) return text;
  std::string result(out);
  gsasl_free(out);
  return result;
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
  if (stored->size() != kScramBytes || server->size() != kScramBytes) return wrong;
  PasswordHash read;
  read.kind_ = Kind::scram_sha256;
  read.iterations_ = *iterations;
  read.salt_ = *salt;
  read.hash_ = *stored;
  read.server_key_ = *server;
  return read;
}

Result<PasswordHash> PasswordHash::parse_bcrypt(std::string_view text) {
  constexpr std::string_view kAlphabet =
      "./ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
  if (text.size() != kBcryptTextBytes || text[6] != '$' ||
      text.find_first_not_of(kAlphabet, 7) != std::string_view::npos) {
    return Error{"password hash: the bcrypt hash is incomplete or damaged"};
  }
  if (number(text.substr(4, 2), kMaxBcryptCost).value_or(0) < 4) {
    return Error{"password hash: the cost of bcrypt must be from 4 to 16"};
  }
  PasswordHash read;
  read.kind_ = Kind::bcrypt;
  read.salt_ = text.substr(0, kBcryptSaltEnd);
  read.hash_ = text.substr(kBcryptSaltEnd);
  return read;
}

/// Parses "$pbkdf2-DIGEST$iterations$salt$hash" or "$salted-DIGEST$salt$hash".
Result<PasswordHash> PasswordHash::parse_with_digest(std::string_view text) {
  const std::vector<std::string_view> parts = split(text.substr(text.find('-') + 1), '$');
  const auto* digest = std::ranges::find(kDigests, parts[0], &NamedDigest::name);
  if (digest == std::end(kDigests)) {
    return Error{
        "password hash: the digests are md5, ripemd160, sha1, sha224, sha256, sha384 and sha512"};
  }
  const Error damaged{"password hash: salt or hash is incomplete or not base64"};
  const bool iterates = text.starts_with("$pbkdf2-");
  if (parts.size() != (iterates ? 4U : 3U)) return damaged;
  const auto salt = from_base64(parts[parts.size() - 2]);
  const auto hash = from_base64(parts.back());
  const auto block = static_cast<std::size_t>(EVP_MD_get_size(digest->get()));
  if (!salt || !hash || (!iterates && hash->size() != block)) return damaged;
  if (hash->size() < 16) return Error{"password hash: shorter than 16 bytes"};
  PasswordHash read;
  read.kind_ = iterates ? Kind::pbkdf2 : Kind::salted;
  read.digest_ = static_cast<std::uint8_t>(digest - kDigests);
  read.salt_ = *salt;
  read.hash_ = *hash;
  if (!iterates) return read;
  // PBKDF2 repeats all iterations for each block of its result.
  const auto most = static_cast<std::uint32_t>(kMaxIterations / ((hash->size() - 1) / block + 1));
  const auto iterations = number(parts[1], most);
  if (!iterations)
    return Error{"password hash: iterations must be from 1 to " + std::to_string(most)};
  read.iterations_ = *iterations;
  return read;
}

Result<PasswordHash> PasswordHash::parse(std::string_view text) {
  // Base64 padding does not count, because text() may add some, and its result must parse again.
  if (text.size() - std::ranges::count(text, '=') > kMaxHashTextBytes) {
    return Error{"password hash: longer than " + std::to_string(kMaxHashTextBytes) + " characters"};
  }
  if (text.starts_with("SCRAM-SHA-256$")) return parse_scram(text);
  if (text.starts_with("$2a$") || text.starts_with("$2b$") || text.starts_with("$2y$"))
    return parse_bcrypt(text);
  if (text.starts_with("$pbkdf2-") || text.starts_with("$salted-")) return parse_with_digest(text);
  const std::vector<std::string_view> parts = split(text, '$');
  const Error unknown{
      "not a password hash: make one with `skald passwd`, or use one of mosquitto_passwd ($7$ or "
      "$6$)"};
  if (parts.size() < 4 || !parts[0].empty()) return unknown;
  PasswordHash read;
  std::string_view salt;
  std::string_view hash;
  if (parts[1] == "argon2id" && parts.size() == 6) {
    const auto cost = parse_cost(parts[3]);
    if (parts[2] != "v=19" || !cost)
      return Error{"password hash: argon2id parameters out of range"};
    read.cost_ = *cost;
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
  const std::size_t least_salt = read.kind_ == Kind::argon2id ? 8 : 1;
  const bool sizes = salt_bytes && hash_bytes && salt_bytes->size() >= least_salt &&
                     (read.kind_ == Kind::argon2id ? hash_bytes->size() >= 16
                                                   : hash_bytes->size() == kSha512Bytes);
  if (!sizes) return Error{"password hash: salt or hash is incomplete or not base64"};
  read.salt_ = *salt_bytes;
  read.hash_ = *hash_bytes;
  return read;
}

Result<PasswordHash> PasswordHash::argon2id(std::string_view password, std::string_view salt,
                                            const Argon2Cost& cost) {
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
  if (!scram_keys(prepared(password), salt, iterations, made.hash_, made.server_key_)) {
    return Error{"cannot hash the password"};
  }
  return made;
}

bool PasswordHash::derive(std::string_view password, std::string& out) const {
  const EVP_MD* const digest =
      kind_ == Kind::pbkdf2 || kind_ == Kind::salted ? kDigests[digest_].get() : EVP_sha512();
  switch (kind_) {
    case Kind::argon2id:
      return argon2id_raw(password, salt_, cost_, out);
    case Kind::bcrypt:
      return bcrypt_raw(password, salt_, out);
    case Kind::pbkdf2:
    case Kind::pbkdf2_sha512:
      return PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()), bytes(salt_),
                               static_cast<int>(salt_.size()), static_cast<int>(iterations_),
                               digest, static_cast<int>(out.size()), bytes(out)) == 1;
    case Kind::sha512:
    case Kind::salted:
      return digest_both(digest, password, salt_, out);
    case Kind::scram_sha256: {
      std::string server_key;
      return scram_keys(prepared(password), salt_, iterations_, out, server_key);
    }
  }
  return false;
}

PasswordHash::Match PasswordHash::matches(std::string_view password) const {
  std::string derived(hash_.size(), '\0');
  if (hash_.empty() || !derive(password, derived)) return Match::failed;
  bool same = CRYPTO_memcmp(derived.data(), hash_.data(), hash_.size()) == 0;
  if (kind_ == Kind::salted) {
    if (!digest_both(kDigests[digest_].get(), salt_, password, derived)) return Match::failed;
    same |= CRYPTO_memcmp(derived.data(), hash_.data(), hash_.size()) == 0;
  }
  // libxcrypt has seen only the part before the first NUL.
  if (kind_ == Kind::bcrypt && password.find('\0') != std::string_view::npos) return Match::no;
  return same ? Match::yes : Match::no;
}

std::string PasswordHash::text() const {
  switch (kind_) {
    case Kind::argon2id:
      return "$argon2id$v=19$m=" + std::to_string(cost_.memory_kib) +
             ",t=" + std::to_string(cost_.passes) + ",p=" + std::to_string(cost_.lanes) + "$" +
             base64(salt_, false) + "$" + base64(hash_, false);
    case Kind::pbkdf2_sha512:
      return "$7$" + std::to_string(iterations_) + "$" + base64(salt_, true) + "$" +
             base64(hash_, true);
    case Kind::sha512:
      return "$6$" + base64(salt_, true) + "$" + base64(hash_, true);
    case Kind::scram_sha256:
      return "SCRAM-SHA-256$" + std::to_string(iterations_) + ":" + base64(salt_, true) + "$" +
             base64(hash_, true) + ":" + base64(server_key_, true);
    case Kind::bcrypt:
      return salt_ + hash_;
    case Kind::pbkdf2:
      return "$pbkdf2-" + std::string(kDigests[digest_].name) + "$" + std::to_string(iterations_) +
             "$" + base64(salt_, false) + "$" + base64(hash_, false);
    case Kind::salted:
      return "$salted-" + std::string(kDigests[digest_].name) + "$" + base64(salt_, false) + "$" +
             base64(hash_, false);
  }
  return {};
}

}  // namespace skald::auth
