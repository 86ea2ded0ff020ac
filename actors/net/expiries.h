// When the certificates that a node uses expire: for warnings in the log, and for a metric.
//
// Owned by the node. Main sets them at the start and at each reload, and lets them warn; any thread
// may read them.
#pragma once

#include <cstdint>
#include <mutex>
#include <string>
#include <vector>

namespace skald::actors::net {

struct Expiry {
  std::string file;
  std::int64_t at_s = 0;  // since 1970
};

class Expiries {
 public:
  /// Replaces all. Of a file that is named twice, the earlier time counts.
  void set(std::vector<Expiry> all);
  /// Each file once.
  std::vector<Expiry> all() const;
  /// Warns of those that expire within 30 days. Call it often: it speaks once a day, and after
  /// set().
  void warn(std::int64_t now_s);

 private:
  mutable std::mutex mutex_;
  std::vector<Expiry> all_;  // guarded by mutex_
  std::int64_t warned_s_ = 0;
};

}  // namespace skald::actors::net
