#include "mqtt/access/auth/password_functions.h"

#include <argon2.h>
#include <crypt.h>
#include <gsasl.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <sys/mman.h>

#include <memory>

namespace skald::auth::password_functions {

namespace {

constexpr const EVP_MD* (*kDigests[])() = {EVP_md5,    EVP_ripemd160, EVP_sha1,  EVP_sha224,
                                           EVP_sha256, EVP_sha384,    EVP_sha512};
static_assert(std::size(kDigests) == std::size(kDigestNames));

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

bool hmac_sha256(std::string_view key, std::string_view text, std::string& out) {
  out.resize(kScramBytes);
  return HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), bytes(text), text.size(),
              bytes(out), nullptr) != nullptr;
}

/// Applies SASLprep (RFC 4013), as clients do before they send or hash a non-ASCII password.
std::string prepared(std::string_view password) {
  char* out = nullptr;
  const std::string text(password);
  if (text.contains('\0')) return text;  // GNU SASL would drop the rest
  if (gsasl_saslprep(text.c_str(), GSASL_ALLOW_UNASSIGNED, &out, nullptr) != GSASL_OK) return text;
  std::string result(out);
  gsasl_free(out);
  return result;
}

}  // namespace

std::size_t digest_bytes(std::uint8_t digest) {
  return static_cast<std::size_t>(EVP_MD_get_size(kDigests[digest]()));
}

bool digest_both(std::uint8_t digest, std::string_view first, std::string_view second,
                 std::string& out) {
  EVP_MD_CTX* context = EVP_MD_CTX_new();
  if (context == nullptr) return false;
  std::string result(digest_bytes(digest), '\0');
  const bool done = EVP_DigestInit_ex(context, kDigests[digest](), nullptr) == 1 &&
                    EVP_DigestUpdate(context, first.data(), first.size()) == 1 &&
                    EVP_DigestUpdate(context, second.data(), second.size()) == 1 &&
                    EVP_DigestFinal_ex(context, bytes(result), nullptr) == 1;
  EVP_MD_CTX_free(context);
  out = std::move(result);
  return done;
}

bool pbkdf2_raw(std::uint8_t digest, std::string_view password, std::string_view salt,
                std::uint32_t iterations, std::string& out) {
  return PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()), bytes(salt),
                           static_cast<int>(salt.size()), static_cast<int>(iterations),
                           kDigests[digest](), static_cast<int>(out.size()), bytes(out)) == 1;
}

bool argon2_raw(bool is_id, std::string_view password, std::string_view salt,
                const Argon2Cost& cost, std::string& out) {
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
  return argon2_ctx(&context, is_id ? Argon2_id : Argon2_i) == ARGON2_OK;
}

bool scrypt_raw(std::string_view password, std::string_view salt, const ScryptCost& cost,
                std::string& out) {
  // OpenSSL's own limit of 32 MiB is too low for Werkzeug's default.
  constexpr std::uint64_t kMemoryBytes = std::uint64_t{2} << 30;
  return EVP_PBE_scrypt(password.data(), password.size(), bytes(salt), salt.size(),
                        std::uint64_t{1} << cost.log2_n, cost.r, cost.p, kMemoryBytes, bytes(out),
                        out.size()) == 1;
}

bool crypt_raw(std::string_view password, std::string setting, std::string& out) {
  // For 2a, libxcrypt alters the hashes of some passwords with bytes of 0xff. Other libraries
  // compute the same for 2a and 2b.
  if (setting.starts_with("$2")) setting[2] = 'b';
  const auto memory = std::make_unique<crypt_data>();
  const std::string phrase(password.substr(0, kCryptPasswordBytes));
  const char* const text = crypt_rn(phrase.c_str(), setting.c_str(), memory.get(), sizeof *memory);
  if (text == nullptr || std::string_view(text).size() != setting.size() + out.size()) return false;
  out = text + setting.size();
  return true;
}

bool scram_keys(std::string_view password, std::string_view salt, std::uint32_t iterations,
                std::string& stored_key, std::string& server_key) {
  std::string salted(kScramBytes, '\0');
  std::string client_key;
  return pbkdf2_raw(kSha256, prepared(password), salt, iterations, salted) &&
         hmac_sha256(salted, "Client Key", client_key) &&
         hmac_sha256(salted, "Server Key", server_key) &&
         digest_both(kSha256, client_key, {}, stored_key);
}

}  // namespace skald::auth::password_functions
