// Remembers the result of logins, so that they need no slow password check again.
//
// Does no I/O; callers pass the time and the key. Only a digest of each login is kept: an
// HMAC-SHA256 of the name, stored hash and password, under a per-process key. Changing a password
// changes the digest, so old entries simply stop matching. Tenants share the places.
//
// An attacker who can read the process's memory could crack a digest faster than the stored hash.
// For this reason unused digests expire, and operators can switch the cache off.
#pragma once

#include <array>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>

#include "mqtt/access/tenant/fair_pool.h"

namespace skald::auth {

class LoginMemory {
 public:
  using Digest = std::array<std::uint64_t, 2>;

  /// `key` is the HMAC key, and `most` is the maximum number of digests that are kept.
  LoginMemory(std::string key, std::size_t most)
      : key_(std::move(key)), pool_(tenant::GivesWay::oldest, most) {}

  /// An unused digest stays valid for `keep_ms`, or less if the cache fills up. add() and has()
  /// erase expired digests twice in that time. 0 switches the cache off.
  void set_period(std::uint64_t keep_ms);

  /// Hashes the parts together with their boundaries, so {"ab", "c"} and {"a", "bc"} give different
  /// digests.
  Digest digest(std::initializer_list<std::string_view> parts) const;
  void add(const Digest& digest, std::string_view tenant, std::uint64_t now_ms);
  /// True if the digest is known. A hit renews its lifetime.
  bool has(const Digest& digest, std::string_view tenant, std::uint64_t now_ms);

 private:
  void sweep(std::uint64_t now_ms);

  std::string key_;
  std::uint64_t keep_ms_ = 0;
  std::uint64_t swept_ms_ = 0;
  tenant::FairPool<Digest, std::uint64_t> pool_;  // the time of the last use
};

}  // namespace skald::auth
