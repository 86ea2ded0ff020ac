// The interface to the client library of one kind of database.
//
// Used by one thread, which it blocks until the Deadline at most. Only the lookup of a host name
// can take longer.
#pragma once

#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "mqtt/access/auth/lookup.h"

namespace skald::actors::sql {

using auth::SqlRows;

struct Deadline {
  std::chrono::steady_clock::time_point at;

  int left_ms() const {
    const auto left = (at - std::chrono::steady_clock::now()) / std::chrono::milliseconds(1);
    return static_cast<int>(std::max<std::int64_t>(left, 0));
  }
};
inline constexpr const char* kTimedOut = "no answer within sql_timeout_ms";

class Driver {
 public:
  virtual ~Driver() = default;
  /// Call it once. Returns the reason of a failure, or an empty text.
  virtual std::string connect() = 0;
  /// After SqlRows::connection, the driver must not be used again.
  virtual SqlRows run(const std::string& sql, const std::vector<std::string>& values) = 0;
  /// True after a statement whose rows were not all read. It must not be used again, either.
  bool is_spent = false;
};

/// Both arguments must outlive the driver.
std::unique_ptr<Driver> make_postgresql_driver(const config::Database&, const Deadline&);
std::unique_ptr<Driver> make_mysql_driver(const config::Database&, const Deadline&);
std::unique_ptr<Driver> make_sqlite_driver(const config::Database&, const Deadline&);

}  // namespace skald::actors::sql
