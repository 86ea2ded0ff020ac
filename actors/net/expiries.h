// The expiry times of a node's certificates and revocation lists, for the log, `status` and
// metrics.
//
// Owned by the node. The main thread sets the times at the start and at each reload, and calls
// warn(). Any thread may read them.
#pragma once

#include <cstdint>
#include <mutex>
#include <string>
#include <vector>

#include "mqtt/node/expiry.h"

namespace skald::actors::net {

using node::Expiry;

class Expiries {
 public:
  /// Replaces all entries. A file may have several.
  void set(std::vector<Expiry> all);
  /// Sorted by file, and then by time.
  std::vector<Expiry> all() const;
  node::ExpiryWarnings warnings(std::int64_t now_s) const;
  /// Logs the warnings. Call it often; it logs only once a day, after set(), and when a file's
  /// warnings begin or it expires.
  void warn(std::int64_t now_s);

 private:
  mutable std::mutex mutex_;
  std::vector<Expiry> all_;  // guarded by mutex_
  std::int64_t warned_s_ = 0;
  node::ExpiryWarnings warned_;
};

}  // namespace skald::actors::net
