#include "mqtt/auth/password.h"

#include <argon2.h>
#include <gsasl.h>
#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <sys/mman.h>

#include <algorithm>
#include <charconv>
#include <limits>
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

bool sha512(std::string_view password, std::string_view salt, std::string& out) {
  EVP_MD_CTX* context = EVP_MD_CTX_new();
  if (context == nullptr) return false;
  unsigned int size = 0;
  const bool done = EVP_DigestInit_ex(context, EVP_sha512(), nullptr) == 1 &&
                    EVP_DigestUpdate(context, password.data(), password.size()) == 1 &&
                    EVP_DigestUpdate(context, salt.data(), salt.size()) == 1 &&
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

Result<PasswordHash> PasswordHash::parse(std::string_view text) {
  // Base64 padding does not count, because text() may add some, and its result must parse again.
  if (text.size() - std::ranges::count(text, '=') > kMaxHashTextBytes) {
    return Error{"password hash: longer than " + std::to_string(kMaxHashTextBytes) + " characters"};
  }
  if (text.starts_with("SCRAM-SHA-256$")) return parse_scram(text);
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
  switch (kind_) {
    case Kind::argon2id:
      return argon2id_raw(password, salt_, cost_, out);
    case Kind::pbkdf2_sha512:
      return PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()), bytes(salt_),
                               static_cast<int>(salt_.size()), static_cast<int>(iterations_),
                               EVP_sha512(), static_cast<int>(out.size()), bytes(out)) == 1;
    case Kind::sha512:
      return sha512(password, salt_, out);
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
  const bool same = CRYPTO_memcmp(derived.data(), hash_.data(), hash_.size()) == 0;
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
  }
  return {};
}

}  // namespace skald::auth
