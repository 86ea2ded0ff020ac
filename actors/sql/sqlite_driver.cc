// Runs the statements of logins in a file of SQLite, which it only reads.
//
// A reader of a file in WAL mode normally creates `-wal` and `-shm` beside it. That fails in a
// read-only folder, and elsewhere it locks out an application that runs as another user. So while
// the application has the file closed, we read it as immutable (sqlite.org/wal.html, section 5).
#include <sqlite3.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>

#include "actors/sql/driver.h"
#include "config/base/free_by.h"
#include "config/url.h"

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
    SqlRows rows = lock_and_read(sql, values);
    file_.reset();
    return rows;
  }

 private:
  using File = std::unique_ptr<sqlite3, FreeBy<sqlite3_close>>;
  static constexpr int kPauseMs = 2;  // between two tries, while a writer is in the way

  SqlRows lock_and_read(const std::string& sql, const std::vector<std::string>& values) {
    // Only the owner may rebuild `-shm` after a crash of the application. Root acts as the owner.
    struct stat about{};
    const bool is_owner =
        geteuid() == 0 || (stat(path_.c_str(), &about) == 0 && about.st_uid == geteuid());
    if (!open(is_owner ? "readonly_shm=0" : "readonly_shm=1")) return cannot_open();
    // While we hold a shared lock, nobody can remove the log, or change the journal mode.
    sqlite3_file* raw = nullptr;
    sqlite3_file_control(file_.get(), "main", SQLITE_FCNTL_FILE_POINTER, &raw);
    if (raw->pMethods == nullptr) return {SqlRows::connection, path_ + ": it is not a file"};
    for (int status; (status = raw->pMethods->xLock(raw, SQLITE_LOCK_SHARED)) != SQLITE_OK;) {
      if (status != SQLITE_BUSY) return {SqlRows::statement, sqlite3_errstr(status)};
      if (deadline_.left_ms() == 0) return {SqlRows::statement, kTimedOut};
      sqlite3_sleep(kPauseMs);
    }
    constexpr int kReadVersionAt = 19, kWalMode = 2;  // sqlite.org/fileformat.html, section 1.3.3
    char version = 0;
    raw->pMethods->xRead(raw, &version, 1, kReadVersionAt);
    const std::string name = sqlite3_db_filename(file_.get(), "main");
    if (version != kWalMode) {  // keep the lock between the steps of a statement
      sqlite3_exec(file_.get(), "PRAGMA locking_mode = EXCLUSIVE", nullptr, nullptr, nullptr);
    } else if (!has_log(name)) {
      File locked = std::move(file_);
      if (!open("immutable=1")) return cannot_open();
      SqlRows rows = read(sql, values);
      if (!has_log(name)) return rows;
      file_ = std::move(locked);  // a writer has come meanwhile
    }
    for (;; sqlite3_sleep(kPauseMs)) {
      SqlRows rows = read(sql, values);
      // An application that has just opened the file may still be building `-shm`.
      if (sqlite3_extended_errcode(file_.get()) != SQLITE_READONLY_RECOVERY ||
          deadline_.left_ms() == 0)
        return rows;
    }
  }

  /// A connection creates `-wal` first and `-shm` next, before it writes anything.
  static bool has_log(const std::string& name) {
    std::error_code missing;
    const auto bytes = std::filesystem::file_size(name + "-wal", missing);
    return !missing && (bytes > 0 || std::filesystem::exists(name + "-shm", missing));
  }

  SqlRows read(const std::string& sql, const std::vector<std::string>& values) {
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

  bool open(const char* parameter) {
    constexpr int kStepsBetweenChecks = 10'000;
    const std::string uri = "file:" + config::percent_encoded(path_) + "?" + parameter;
    sqlite3* file = nullptr;
    const int status =
        sqlite3_open_v2(uri.c_str(), &file, SQLITE_OPEN_READONLY | SQLITE_OPEN_URI, nullptr);
    file_.reset(file);
    if (status != SQLITE_OK) return false;
    const auto is_late = [](void* self) -> int {
      return static_cast<SqliteDriver*>(self)->deadline_.left_ms() == 0;
    };
    sqlite3_progress_handler(file, kStepsBetweenChecks, is_late, this);
    return true;
  }

  SqlRows cannot_open() const {
    return {SqlRows::connection, path_ + ": " + sqlite3_errmsg(file_.get())};
  }

  SqlRows error() const {
    return {sqlite3_errcode(file_.get()) == SQLITE_ERROR ? SqlRows::invalid : SqlRows::statement,
            deadline_.left_ms() == 0 ? kTimedOut : sqlite3_errmsg(file_.get())};
  }

  const std::string& path_;
  const Deadline& deadline_;
  File file_;
};

}  // namespace

std::unique_ptr<Driver> make_sqlite_driver(const config::Database& database,
                                           const Deadline& deadline) {
  return std::make_unique<SqliteDriver>(database, deadline);
}

}  // namespace skald::actors::sql
