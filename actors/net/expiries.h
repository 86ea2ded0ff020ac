// The expiry times of a node's certificates, for log warnings and a metric.
//
// Owned by the node. The main thread sets the times at the start and at each reload, and calls
// warn(). Any thread may read them.
#pragma once

#include <cstdint>
#include <mutex>
#include <string>
#include <vector>

namespace skald::actors::net {

struct Expiry {
  std::string file;
  std::int64_t at_s = 0;  // when the certificate expires, in seconds since 1970
};

class Expiries {
 public:
  /// Replaces all entries. If a file is listed twice, the earlier time counts.
  void set(std::vector<Expiry> all);
  /// Returns the expiry time of each certificate file.
  std::vector<Expiry> all() const;
  /// Warns of certificates that expire within 30 days. Call it often; it logs only once a day and
  /// after set().
  void warn(std::int64_t now_s);

 private:
  mutable std::mutex mutex_;
  std::vector<Expiry> all_;  // guarded by mutex_
  std::int64_t warned_s_ = 0;
};

}  // namespace skald::actors::net
