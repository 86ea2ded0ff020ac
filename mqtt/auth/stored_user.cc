#include "mqtt/auth/stored_user.h"

#include <openssl/crypto.h>
#include <openssl/sha.h>

#include "config/base/assert.h"
#include "config/base/fields.h"
#include "config/base/text.h"

namespace skald::auth {

constexpr Format kStoredUser{1, "user"};

StoredUser StoredUser::decode(std::string_view value) {
  StoredUser user;
  return kStoredUser.read(value, user) ? user : StoredUser{.disabled = true};
}

std::string StoredUser::encode(std::uint32_t level) const {
  return kStoredUser.encode(level, *this);
}

bool StoredUser::has_secret(std::string_view secret) const {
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

std::string digest_of(std::string_view secret) {
  std::string digest(SHA256_DIGEST_LENGTH, '\0');
  SKALD_ASSERT(SHA256(reinterpret_cast<const unsigned char*>(secret.data()), secret.size(),
                      reinterpret_cast<unsigned char*>(digest.data())) != nullptr);
  return digest;
}

std::vector<std::string_view> pieces_of(std::string_view text, char separator) {
  std::vector<std::string_view> pieces;
  while (!text.empty()) {
    const std::string_view piece = text.substr(0, text.find(separator));
    text.remove_prefix(std::min(text.size(), piece.size() + 1));
    if (!trimmed(piece).empty()) pieces.push_back(trimmed(piece));
  }
  return pieces;
}

}  // namespace skald::auth
