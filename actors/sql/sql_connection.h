// One connection to the database of logins. It connects on demand, and follows a reload.
//
// Used by one thread, which it blocks for up to twice `auth.sql_timeout_ms`.
#pragma once

#include <memory>

#include "actors/sql/driver.h"

namespace skald::actors::sql {

class Connection {
 public:
  auth::LookupResult read(const auth::Lookup& lookup);
  /// True if the last lookup has lost its connection, or has not got one.
  bool is_refused() const { return is_refused_; }

 private:
  void renew_deadline();
  SqlRows run(const std::string& sql, const std::vector<std::string>& values);

  config::DatabaseRef database_;
  Deadline deadline_;
  std::unique_ptr<Driver> driver_;
  auth::DatabaseReader reader_;
  bool is_refused_ = false;
};

}  // namespace skald::actors::sql
