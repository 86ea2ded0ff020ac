#include "mqtt/access/auth/scram_keyring.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include "config/base/assert.h"
#include "mqtt/access/auth/directory.h"

namespace skald::auth {

namespace {

constexpr std::size_t kDigestBytes = 32;

/// Derives `size` bytes from the arguments. They reveal nothing about `key`.
std::string derived(std::string_view key, std::string_view purpose, std::string_view name,
                    std::size_t size = kDigestBytes) {
  std::string made;
  while (made.size() < size) {
    const std::string text = std::to_string(made.size()).append(purpose).append(name);
    unsigned char block[EVP_MAX_MD_SIZE] = {};
    SKALD_ASSERT(HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
                      reinterpret_cast<const unsigned char*>(text.data()), text.size(), block,
                      nullptr) != nullptr);
    made.append(reinterpret_cast<const char*>(block), kDigestBytes);
  }
  made.resize(size);
  return made;
}

}  // namespace

ScramKeyring::ScramKeyring(std::span<const Account> accounts, std::uint64_t seed) : seed_(seed) {
  for (const Account& account : accounts) {
    if (account.password.kind() != PasswordHash::Kind::scram_sha256) continue;
    by_name_.emplace(spelled_out(account.login), &account);
    ring_.emplace(derived(account.password.scram().server_key, " place", ""), &account);
  }
}

ScramKeyring::Entry ScramKeyring::find(std::string_view login) const {
  const std::string name = spelled_out(login);
  Entry entry{.keys = made_up(name)};  // computed for real names, too, to keep timing equal
  const auto found = by_name_.find(name);
  if (found == by_name_.end()) return entry;
  const Account& account = *found->second;
  entry.keys = account.password.scram();
  if (login == account.login || account.identity->tenant == kDefaultTenant) {
    entry.account = &account;
  }
  return entry;
}

ScramKeys ScramKeyring::made_up(const std::string& name) const {
  ScramKeys model{.iterations = kScramIterations,
                  .salt = std::string(PasswordHash::kSaltBytes, '\0'),
                  .stored_key = {},
                  .server_key = std::to_string(seed_)};
  if (!ring_.empty()) {
    const auto next = ring_.lower_bound(derived("ring", " place ", name));
    model = (next == ring_.end() ? ring_.begin() : next)->second->password.scram();
  }
  return {.iterations = model.iterations,
          .salt = derived(model.server_key, " salt ", name, model.salt.size()),
          .stored_key = derived(model.server_key, " stored ", name),
          .server_key = derived(model.server_key, " server ", name)};
}

}  // namespace skald::auth
