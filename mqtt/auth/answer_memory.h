// An expiring cache of an HTTP service's answers, keyed by a digest of the request.
//
// Pure: callers pass the time. Requests contain passwords, so only their HMAC under a per-process
// key is kept. Memory is bounded by keeping two generations of entries: when the younger one is
// full, the older one is dropped.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <string>
#include <string_view>

#include "mqtt/auth/login_memory.h"

namespace skald::auth {

struct RememberedAnswer {
  long status = 0;
  std::string body;
  std::uint64_t until_ms = 0;
};

class AnswerMemory {
 public:
  static constexpr std::size_t kMaxBytes = 16 << 20;
  // The memory that each entry is assumed to need in addition to the answer's body.
  static constexpr std::size_t kEntryBytes = 100;

  explicit AnswerMemory(std::string key) : digests_(std::move(key), 0) {}

  /// Sets how long answers are kept (0: not at all), and forgets all present ones.
  void set_period(std::uint64_t keep_ms);
  void add(std::string_view where, std::string_view question, long status, const std::string& body,
           std::uint64_t now_ms);
  /// Null if there is no unexpired answer. The pointer is valid until the next call.
  const RememberedAnswer* find(std::string_view where, std::string_view question,
                               std::uint64_t now_ms) const;

 private:
  using Generation = absl::flat_hash_map<LoginMemory::Digest, RememberedAnswer>;

  LoginMemory digests_;
  std::uint64_t keep_ms_ = 0;
  std::size_t bytes_ = 0;  // size of the younger generation
  Generation young_;
  Generation old_;
};

}  // namespace skald::auth
