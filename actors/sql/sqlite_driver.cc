// Runs the statements of logins in a file of SQLite, which it only reads.
#include <sqlite3.h>

#include "actors/sql/driver.h"
#include "config/base/free_by.h"

namespace skald::actors::sql {
namespace {

class SqliteDriver final : public Driver {
 public:
  SqliteDriver(const config::Database& database, const Deadline& deadline)
      : path_(database.url.path), deadline_(deadline) {}

  std::string connect() override { return {}; }

  /// Has the file open only meanwhile. SQLite does not notice all ways to replace it, and an open
  /// file keeps its writers from removing their write-ahead log.
  SqlRows run(const std::string& sql, const std::vector<std::string>& values) override {
    SqlRows rows = read(sql, values);
    file_.reset();
    return rows;
  }

 private:
  SqlRows read(const std::string& sql, const std::vector<std::string>& values) {
    if (!open()) return {SqlRows::connection, path_ + ": " + sqlite3_errmsg(file_.get())};
    sqlite3_busy_timeout(file_.get(), deadline_.left_ms());
    sqlite3_stmt* statement = nullptr;
    sqlite3_prepare_v2(file_.get(), sql.c_str(), -1, &statement, nullptr);
    const std::unique_ptr<sqlite3_stmt, FreeBy<sqlite3_finalize>> owned(statement);
    if (statement == nullptr) return error();
    for (int i = 0; i < std::ssize(values); ++i) {
      if (sqlite3_bind_text(statement, i + 1, values[i].c_str(), -1, SQLITE_STATIC) != SQLITE_OK)
        return error();
    }
    SqlRows rows;
    const int count = sqlite3_column_count(statement);
    for (int i = 0; i < count; ++i) rows.columns.emplace_back(sqlite3_column_name(statement, i));
    for (int status; (status = sqlite3_step(statement)) != SQLITE_DONE;) {
      if (status != SQLITE_ROW) return error();
      SqlRows::Row row(count);
      for (int i = 0; i < count; ++i) {
        if (const unsigned char* text = sqlite3_column_text(statement, i))
          row[i].emplace(text, text + sqlite3_column_bytes(statement, i));
      }
      if (sqlite3_errcode(file_.get()) == SQLITE_NOMEM) return error();  // it looks like NULL
      if (!rows.add(std::move(row))) break;
    }
    return rows;
  }

  bool open() {
    constexpr int kStepsBetweenChecks = 10'000;
    sqlite3* file = nullptr;
    const int status = sqlite3_open_v2(path_.c_str(), &file, SQLITE_OPEN_READONLY, nullptr);
    file_.reset(file);
    if (status != SQLITE_OK) return false;
    const auto is_late = [](void* self) -> int {
      return static_cast<SqliteDriver*>(self)->deadline_.left_ms() == 0;
    };
    sqlite3_progress_handler(file, kStepsBetweenChecks, is_late, this);
    return true;
  }

  SqlRows error() const {
    return {SqlRows::statement, deadline_.left_ms() == 0 ? kTimedOut : sqlite3_errmsg(file_.get())};
  }

  const std::string& path_;
  const Deadline& deadline_;
  std::unique_ptr<sqlite3, FreeBy<sqlite3_close>> file_;
};

}  // namespace

std::unique_ptr<Driver> make_sqlite_driver(const config::Database& database,
                                           const Deadline& deadline) {
  return std::make_unique<SqliteDriver>(database, deadline);
}

}  // namespace skald::actors::sql
