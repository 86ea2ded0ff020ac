// Login counters, for metrics. There is one set per node; any thread may update it.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>

#include "actors/http/client.h"
#include "actors/process/published.h"

namespace skald::actors {

struct AuthCounters {
  std::atomic<std::uint64_t> failures{0};  // logins with bad credentials, or not authorized
  std::atomic<std::uint64_t> limited{0};   // logins refused unchecked after many failures
  // Logins refused because the verification queue was full or too slow.
  std::atomic<std::uint64_t> refused_busy{0};
  std::atomic<std::uint64_t> remembered{0};   // logins answered from the cache, without hashing
  std::atomic<std::uint64_t> waiting{0};      // logins waiting for a hasher, service or database
  std::atomic<std::uint64_t> running{0};      // passwords that are being verified
  std::atomic<std::uint64_t> tokens{0};       // JSON Web Tokens that were accepted
  std::atomic<std::uint64_t> token_bytes{0};  // size of the tokens that wait to be checked
  std::atomic<std::uint64_t> key_fetches{0};  // requests for the keys at auth.token_jwks_url
  std::atomic<std::uint64_t> key_fetch_failures{0};
  std::atomic<std::uint64_t> keys_failing_ms{0};  // auth::JwksCache::failing_ms()
  std::atomic<std::uint64_t> lookups{0};
  std::atomic<std::uint64_t> lookup_failures{0};
  std::atomic<std::uint64_t> delayed_refreshes{0};
  Published<std::string> database_trouble;  // auth::DatabaseWatch::trouble()
  http::Counters http;                      // counts the requests to HTTP services
};

}  // namespace skald::actors
