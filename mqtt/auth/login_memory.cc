#include "mqtt/auth/login_memory.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <cstring>
#include <utility>

#include "config/base/assert.h"

namespace skald::auth {

void LoginMemory::set_period(std::uint64_t keep_ms) {
  keep_ms_ = keep_ms;
  if (keep_ms != 0) return;
  young_ = {};
  old_ = {};
}

LoginMemory::Digest LoginMemory::digest(std::initializer_list<std::string_view> parts) const {
  std::string text;
  for (const std::string_view part : parts) {
    text.append(std::to_string(part.size())).append(":").append(part);
  }
  std::array<unsigned char, EVP_MAX_MD_SIZE> out{};
  const unsigned char* done =
      HMAC(EVP_sha256(), key_.data(), static_cast<int>(key_.size()),
           reinterpret_cast<const unsigned char*>(text.data()), text.size(), out.data(), nullptr);
  SKALD_ASSERT(done != nullptr);
  Digest digest{};
  std::memcpy(digest.data(), out.data(), sizeof digest);
  return digest;
}

void LoginMemory::age(std::uint64_t now_ms) {
  const std::uint64_t passed = now_ms - std::min(now_ms, since_ms_);
  if (passed < keep_ms_ / 2 && young_.size() < most_ / 2) return;
  old_ = passed < keep_ms_ ? std::exchange(young_, {}) : absl::flat_hash_set<Digest>();
  young_ = {};
  // If this call comes late, the generation has already begun; otherwise old_ would live too long.
  since_ms_ = passed < keep_ms_ ? std::min(now_ms, since_ms_ + keep_ms_ / 2) : now_ms;
}

void LoginMemory::add(const Digest& digest, std::uint64_t now_ms) {
  if (keep_ms_ == 0) return;
  age(now_ms);
  young_.insert(digest);
}

bool LoginMemory::has(const Digest& digest, std::uint64_t now_ms) {
  if (keep_ms_ == 0) return false;
  age(now_ms);
  if (young_.contains(digest)) return true;
  if (!old_.contains(digest)) return false;
  young_.insert(digest);
  return true;
}

}  // namespace skald::auth
