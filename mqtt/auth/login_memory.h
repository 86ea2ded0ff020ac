// Remembers the result of logins, so that they need no slow password check again.
//
// Does no I/O; callers pass the time and the key. Only a digest of each login is kept: an
// HMAC-SHA256 of the name, stored hash and password, under a per-process key. Changing a password
// changes the digest, so old entries simply stop matching. Digests are kept in two generations.
// When the younger generation is full or has aged, the older one is dropped.
//
// An attacker who can read the process's memory could crack a digest faster than the stored hash.
// For this reason unused digests expire, and operators can switch the cache off.
#pragma once

#include <absl/container/flat_hash_set.h>

#include <array>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <string_view>

namespace skald::auth {

class LoginMemory {
 public:
  using Digest = std::array<std::uint64_t, 2>;

  /// `key` is the HMAC key, and `most` is the maximum number of digests that are kept.
  LoginMemory(std::string key, std::size_t most) : key_(std::move(key)), most_(most) {}

  /// An unused digest stays valid for between `keep_ms` / 2 and `keep_ms`, or less if the cache
  /// fills up. The next add() or has() erases expired digests. 0 switches the cache off.
  void set_period(std::uint64_t keep_ms);

  /// Hashes the parts together with their boundaries, so {"ab", "c"} and {"a", "bc"} give different
  /// digests.
  Digest digest(std::initializer_list<std::string_view> parts) const;
  void add(const Digest& digest, std::uint64_t now_ms);
  /// True if the digest is known. A hit renews its lifetime.
  bool has(const Digest& digest, std::uint64_t now_ms);

 private:
  void age(std::uint64_t now_ms);

  std::string key_;
  std::size_t most_;
  std::uint64_t keep_ms_ = 0;
  std::uint64_t since_ms_ = 0;  // when the younger generation began
  absl::flat_hash_set<Digest> young_;
  absl::flat_hash_set<Digest> old_;
};

}  // namespace skald::auth
