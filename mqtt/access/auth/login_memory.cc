#include "mqtt/access/auth/login_memory.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <cstring>
#include <utility>

#include "config/base/assert.h"

namespace skald::auth {

void LoginMemory::set_period(std::uint64_t keep_ms) {
  keep_ms_ = keep_ms;
  if (keep_ms == 0) pool_.clear();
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

void LoginMemory::sweep(std::uint64_t now_ms) {
  if (now_ms < swept_ms_ + keep_ms_ / 2) return;
  swept_ms_ = now_ms;
  pool_.erase_if([&](std::uint64_t used_ms) { return now_ms >= used_ms + keep_ms_; });
}

void LoginMemory::add(const Digest& digest, std::string_view tenant, std::uint64_t now_ms) {
  sweep(now_ms);
  if (keep_ms_ != 0) pool_.put(digest, {tenant}, now_ms, 1);
}

bool LoginMemory::has(const Digest& digest, std::string_view tenant, std::uint64_t now_ms) {
  sweep(now_ms);
  const std::uint64_t* const used_ms = pool_.find(digest);
  if (used_ms == nullptr || now_ms >= *used_ms + keep_ms_) return false;
  add(digest, tenant, now_ms);
  return true;
}

}  // namespace skald::auth
