// Runs the statements of logins in PostgreSQL.
#include "actors/sql/driver.h"
#include "actors/sql/postgresql_link.h"
#include "config/base/free_by.h"

namespace skald::actors::sql {
namespace {

class PostgresqlDriver final : public Driver {
 public:
  PostgresqlDriver(const config::Database& database, const Deadline& deadline)
      : database_(database), link_([&deadline] { return deadline.left_ms() > 0; }) {}

  std::string connect() override {
    const Step step = link_.open({}, database_.url,
                                 {{"password", database_.url.password},
                                  {"sslmode", database_.ca_file.empty() ? "" : "verify-full"},
                                  {"sslrootcert", database_.ca_file}});
    return step == Step::done ? "" : lost(step).why;
  }

  SqlRows run(const std::string& sql, const std::vector<std::string>& values) override {
    // The server must give up, too, or statements that wait for a lock would take all its
    // connections. The setting lasts for this transaction, so a pooler cannot pass it on.
    const bool is_sent = submit("SELECT set_config('statement_timeout', $1, true)",
                                {std::to_string(database_.timeout_ms)}) &&
                         submit(sql, values) && PQpipelineSync(link_.get()) != 0;
    return is_sent ? read_rows() : lost(Step::broken);
  }

 private:
  using Step = PostgresqlLink::Step;
  static constexpr Oid kPaddedText = 1042;  // char(n), whose padding is no part of its value

  bool submit(const std::string& sql, const std::vector<std::string>& values) {
    std::vector<const char*> texts;
    for (const std::string& value : values) texts.push_back(value.c_str());
    return PQsendQueryParams(link_.get(), sql.c_str(), static_cast<int>(texts.size()), nullptr,
                             texts.data(), nullptr, nullptr, 0) != 0;
  }

  SqlRows read_rows() {
    SqlRows rows;
    for (int statement = 0; PQstatus(link_.get()) != CONNECTION_BAD;) {
      if (const Step step = link_.await_result(); step != Step::done) return lost(step);
      const std::unique_ptr<PGresult, FreeBy<PQclear>> owned(PQgetResult(link_.get()));
      const PGresult* const result = owned.get();
      if (result == nullptr) {
        // Otherwise libpq would take in all rows before their limit is checked.
        if (++statement == 1) PQsetSingleRowMode(link_.get());
        if (statement > 2) break;
      } else if (PQresultStatus(result) == PGRES_PIPELINE_SYNC) {
        return rows;
      } else if (PQresultStatus(result) == PGRES_FATAL_ERROR) {
        if (!take_error(result, rows)) break;
      } else if (statement == 1 && !take_rows(result, rows)) {
        is_spent = true;
        return rows;
      }
    }
    return lost(Step::broken);
  }

  static bool take_rows(const PGresult* result, SqlRows& rows) {
    for (int i = static_cast<int>(rows.columns.size()); i < PQnfields(result); ++i)
      rows.columns.emplace_back(PQfname(result, i));
    for (int at = 0; at < PQntuples(result); ++at) {
      SqlRows::Row row(rows.columns.size());
      for (int i = 0; i < PQnfields(result); ++i) {
        if (PQgetisnull(result, at, i) != 0) continue;
        std::string& value = row[i].emplace(PQgetvalue(result, at, i));
        if (PQftype(result, i) == kPaddedText) value.erase(value.find_last_not_of(' ') + 1);
      }
      if (!rows.add(std::move(row))) return false;
    }
    return true;
  }

  /// Returns false for an error of the connection.
  static bool take_error(const PGresult* result, SqlRows& rows) {
    const char* const state = PQresultErrorField(result, PG_DIAG_SQLSTATE);
    const char* const text = PQresultErrorField(result, PG_DIAG_MESSAGE_PRIMARY);
    if (state == nullptr || text == nullptr) return false;
    rows = SqlRows::of_error(state, text);
    return true;
  }

  SqlRows lost(Step step) const {
    std::string text = PQerrorMessage(link_.get());
    if (text.empty()) text = "the connection is broken";
    return {SqlRows::connection,
            step == Step::timed_out ? kTimedOut : text.substr(0, text.find('\n'))};
  }

  const config::Database& database_;
  PostgresqlLink link_;
};

}  // namespace

std::unique_ptr<Driver> make_postgresql_driver(const config::Database& database,
                                               const Deadline& deadline) {
  return std::make_unique<PostgresqlDriver>(database, deadline);
}

}  // namespace skald::actors::sql
