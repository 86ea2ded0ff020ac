#include "actors/sql/sql_connection.h"

#include <array>

namespace skald::actors::sql {

auth::LookupResult Connection::read(const auth::Lookup& lookup) {
  if (database_ != lookup.database) {
    driver_.reset();
    reader_ = {};
  }
  database_ = lookup.database;
  renew_deadline();
  is_refused_ = false;
  return reader_.read(lookup,
                      [this](const auto& sql, const auto& values) { return run(sql, values); });
}

void Connection::renew_deadline() {
  deadline_.at =
      std::chrono::steady_clock::now() + std::chrono::milliseconds(database_->timeout_ms);
}

SqlRows Connection::run(const std::string& sql, const std::vector<std::string>& values) {
  constexpr std::array kMakers = {make_postgresql_driver, make_mysql_driver, make_sqlite_driver};
  if (deadline_.left_ms() == 0) return {SqlRows::statement, kTimedOut};
  const bool is_new = !driver_;
  if (is_new) driver_ = kMakers[database_->kind](*database_, deadline_);
  const std::string why = is_new ? driver_->connect() : "";
  // Otherwise a far server could use up the time by each new connection.
  if (is_new && why.empty()) renew_deadline();
  SqlRows rows = why.empty() ? driver_->run(sql, values) : SqlRows{SqlRows::connection, why};
  is_refused_ = rows.error == SqlRows::connection;
  if (is_refused_ || driver_->is_spent) driver_.reset();
  // The server may have closed a connection that was idle.
  return is_refused_ && !is_new && deadline_.left_ms() > 0 ? run(sql, values) : rows;
}

}  // namespace skald::actors::sql
