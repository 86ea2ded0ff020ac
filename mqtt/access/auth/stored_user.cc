#include "mqtt/access/auth/stored_user.h"

#include <openssl/crypto.h>
#include <openssl/sha.h>

#include "config/base/assert.h"
#include "config/base/fields.h"
#include "config/base/hex.h"
#include "config/base/text.h"
#include "mqtt/access/auth/base64.h"

namespace skald::auth {

constexpr Format kStoredUser{1, "user"};

StoredUser StoredUser::decode(std::string_view value) {
  StoredUser user;
  return kStoredUser.read(value, user) ? user : StoredUser{.disabled = true};
}

std::string StoredUser::encode(std::uint32_t level) const {
  return kStoredUser.encode(level, *this);
}

// The first byte of a fingerprint. A certificate is public, so it must never pass as a token.
constexpr char kOfCertificate = 'c';
constexpr char kOfAccessToken = 't';

const char* Credential::kind() const {
  if (!fingerprint.empty())
    return fingerprint.front() == kOfCertificate ? "certificate" : "access token";
  return !hash.empty() ? "password" : digest.empty() ? "none" : "secret";
}

bool Credential::has_secret(std::string_view secret) const {
  const std::string given = digest_of(secret);
  return digest.size() == given.size() &&
         CRYPTO_memcmp(digest.data(), given.data(), given.size()) == 0;
}

std::string stored_user_key(std::string_view tenant, std::string_view user) {
  std::string key = records::key_of(records::Kind::user, tenant);
  key.append("/").append(user);
  return key;
}

std::optional<StoredUser> find_user(const records::Table& table, std::string_view tenant,
                                    std::string_view user) {
  if (table.count(records::Kind::user) == 0) return std::nullopt;
  const std::string_view value = table.find(stored_user_key(tenant, user));
  return value.empty() ? std::nullopt : std::optional(StoredUser::decode(value));
}

void replace_user(const records::Table& table, const std::string& key, std::string record,
                  records::Changes& changes) {
  const auto lacking = [&](std::string_view in, std::string_view of, const std::string& value,
                           const std::string& expected) {
    const StoredUser other = StoredUser::decode(in), user = StoredUser::decode(of);
    for (const std::string_view one : {user.fingerprint, user.old.fingerprint}) {
      if (!one.empty() && one != other.fingerprint && one != other.old.fingerprint)
        changes.push_back({records::key_of(records::Kind::fingerprint, one), value, expected});
    }
  };
  const std::string before(table.find(key));
  lacking(record, before, "", key.substr(1));
  lacking(before, record, key.substr(1), "");
  changes.push_back({key, std::move(record), before});
}

Result<std::string> fingerprint_of_certificate(std::string_view text) {
  constexpr std::string_view kBegin = "-----BEGIN CERTIFICATE-----";
  std::string digits(text);
  if (const std::size_t at = text.find(kBegin); at != text.npos) {
    text.remove_prefix(at + kBegin.size());
    digits = text.substr(0, text.find("-----END"));
    const bool is_whole = digits.size() < text.size();
    std::erase_if(digits, [](char c) { return c <= ' '; });
    const std::string der = from_base64(digits).value_or("");
    digits = is_whole && !der.empty() ? hex_text(digest_of(der)) : "";
  }
  std::erase(digits, ':');
  for (char& c : digits) c = c >= 'A' && c <= 'F' ? static_cast<char>(c - 'A' + 'a') : c;
  if (digits.size() == 2 * SHA256_DIGEST_LENGTH &&
      digits.find_first_not_of("0123456789abcdef") == digits.npos)
    return kOfCertificate + digits;
  return Error{"a certificate is given in PEM, or by the 64 hexadecimal digits of its SHA-256"};
}

std::string fingerprint_of_access_token(std::string_view token) {
  return kOfAccessToken + digest_of(token);
}

std::string confined_fingerprint(std::string_view fingerprint, std::string_view tenant) {
  return std::string(fingerprint).append("/").append(tenant);
}

std::string_view certificate_in(std::string_view fingerprint) {
  return fingerprint.starts_with(kOfCertificate) ? fingerprint.substr(1, 2 * SHA256_DIGEST_LENGTH)
                                                 : std::string_view();
}

std::string digest_of(std::string_view secret) {
  std::string digest(SHA256_DIGEST_LENGTH, '\0');
  SKALD_ASSERT(SHA256(reinterpret_cast<const unsigned char*>(secret.data()), secret.size(),
                      reinterpret_cast<unsigned char*>(digest.data())) != nullptr);
  return digest;
}

std::uint64_t short_digest_of(std::string_view text) { return Reader(digest_of(text)).be64() | 1; }

}  // namespace skald::auth
