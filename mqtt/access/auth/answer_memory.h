// An expiring cache of an HTTP service's answers, keyed by a digest of the request.
//
// Pure: callers pass the time. Requests contain passwords, so only their HMAC under a per-process
// key is kept. The owners in the pool are the tenant, and the user or address that has asked.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "mqtt/access/auth/login_memory.h"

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
  static constexpr std::size_t kEntryBytes = 3 * tenant::kHolderBytes;

  explicit AnswerMemory(std::string key) : digests_(std::move(key), 0) {}

  /// Sets how long answers are kept (0: not at all), and forgets all present ones.
  void set_period(std::uint64_t keep_ms);
  void add(std::string_view where, std::string_view question, long status, const std::string& body,
           std::uint64_t now_ms, std::string_view tenant = {}, std::string_view source = {});
  /// Null if there is no unexpired answer. The pointer is valid until the next call.
  const RememberedAnswer* find(std::string_view where, std::string_view question,
                               std::uint64_t now_ms) const;

 private:
  LoginMemory digests_;
  std::uint64_t keep_ms_ = 0;
  tenant::FairPool<LoginMemory::Digest, RememberedAnswer> pool_{tenant::GivesWay::oldest, kMaxBytes,
                                                                4096};
};

}  // namespace skald::auth
