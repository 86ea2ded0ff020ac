// Knows whether the database of logins works, and when to ask it without a client.
//
// Does no I/O; the authenticator passes monotonic time. Such a probe finds a faulty query at the
// start, and an outage or its end while no client connects.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "config/base/notice.h"
#include "mqtt/access/auth/lookup.h"

namespace skald::auth {

class DatabaseWatch {
 public:
  static constexpr std::uint64_t kProbeMs = 5000;
  static constexpr std::uint64_t kProbeInTroubleMs = 1000;
  /// Trouble ends with a good answer this long after its last sign, so that it does not flap.
  static constexpr std::uint64_t kCalmMs = 2000;
  static constexpr std::uint64_t kLineMs = 10'000;  ///< between two warnings of a kind

  /// Returns a lookup of the empty name, if one is due. `database` may be null.
  std::optional<Lookup> probe(const config::DatabaseRef& database, std::uint64_t now_ms);
  /// Takes the result of each lookup, and returns the lines for the log.
  std::vector<Notice> take(const LookupResult& found, std::uint64_t now_ms);
  /// Takes LoginScheduler::delayed_refreshes().
  void count_delayed_refreshes(std::uint64_t total, std::uint64_t now_ms);

  /// For the list of problems; empty if all is well.
  const std::string& trouble() const { return trouble_; }

 private:
  std::string trouble_;
  std::uint64_t trouble_until_ms_ = 0;
  std::uint64_t probe_ms_ = 0;
  std::uint64_t delayed_refreshes_ = 0;
  std::uint64_t failure_line_ms_ = 0;
  std::uint64_t note_line_ms_ = 0;
};

}  // namespace skald::auth
