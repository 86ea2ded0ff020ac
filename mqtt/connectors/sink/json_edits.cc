#include "mqtt/connectors/sink/json_edits.h"

#include <fmt/format.h>
#include <sqlite3.h>

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "config/base/free_by.h"

namespace skald::sink {
namespace {

constexpr int kMaxJsonPathBytes = 4096;

/// Copies a value with its subtype, which marks it as JSON.
void return_value(sqlite3_context* result, sqlite3_value* value) {
  sqlite3_result_value(result, value);
  sqlite3_result_subtype(result, sqlite3_value_subtype(value));
}

/// A replaced function is gone from its connection, so the originals run in a second one.
class JsonEdits {
 public:
  explicit JsonEdits(int flags) : flags_(flags) {}

  static JsonEdits& of(sqlite3_context* call) {
    return *static_cast<JsonEdits*>(sqlite3_user_data(call));
  }

  void call(std::string_view function, sqlite3_context* result, int count,
            sqlite3_value** arguments) {
    int path_bytes = 0;
    for (int i = 1; i < count; i += 2) path_bytes += sqlite3_value_bytes(arguments[i]);
    if (path_bytes > kMaxJsonPathBytes)
      return sqlite3_result_error(result, "the paths to set or insert have over 4096 bytes", -1);
    if (!plain_ && !open()) return sqlite3_result_error_nomem(result);
    Statement& statement = statements_[{function, count}];
    if (!statement) statement = prepare(function, count);
    result_ = result;
    arguments_ = arguments;
    if (!statement || sqlite3_step(statement.get()) != SQLITE_ROW)
      sqlite3_result_error(result, sqlite3_errmsg(plain_.get()), -1);
    sqlite3_reset(statement.get());
  }

 private:
  using Connection = std::unique_ptr<sqlite3, FreeBy<sqlite3_close>>;
  using Statement = std::unique_ptr<sqlite3_stmt, FreeBy<sqlite3_finalize>>;

  /// Values pass through functions, because a bound value or a column may lose its subtype.
  bool open() {
    const auto argument = [](sqlite3_context* call, int, sqlite3_value** index) {
      return_value(call, of(call).arguments_[sqlite3_value_int(*index)]);
    };
    const auto result = [](sqlite3_context* call, int, sqlite3_value** value) {
      return_value(of(call).result_, *value);
    };
    Connection db;
    const auto add = [this, &db](const char* name, auto function) {
      return sqlite3_create_function(db.get(), name, 1, flags_, this, function, nullptr, nullptr);
    };
    if (sqlite3_open(":memory:", std::out_ptr(db)) != SQLITE_OK) return false;
    if (add("argument", argument) != SQLITE_OK || add("result", result) != SQLITE_OK) return false;
    plain_ = std::move(db);
    return true;
  }

  Statement prepare(std::string_view function, int count) {
    std::string list;
    for (int i = 0; i < count; ++i) list += fmt::format("{}argument({})", i == 0 ? "" : ",", i);
    const std::string sql = fmt::format("SELECT result({}({}))", function, list);
    Statement statement;
    sqlite3_prepare_v2(plain_.get(), sql.c_str(), -1, std::out_ptr(statement), nullptr);
    return statement;
  }

  int flags_;
  Connection plain_;                                                  // opened at the first call
  std::map<std::pair<std::string_view, int>, Statement> statements_;  // by function and arguments
  sqlite3_context* result_ = nullptr;                                 // of the current call
  sqlite3_value** arguments_ = nullptr;                               // likewise
};

}  // namespace

int limit_json_edits(sqlite3* db, int flags) {
  const auto set = [](sqlite3_context* call, int count, sqlite3_value** arguments) {
    JsonEdits::of(call).call("json_set", call, count, arguments);
  };
  const auto insert = [](sqlite3_context* call, int count, sqlite3_value** arguments) {
    JsonEdits::of(call).call("json_insert", call, count, arguments);
  };
  const auto destroy = [](void* edits) { delete static_cast<JsonEdits*>(edits); };
  auto* const edits = new JsonEdits(flags);  // SQLite destroys it, even if the next call fails
  const int code =
      sqlite3_create_function_v2(db, "json_set", -1, flags, edits, set, nullptr, nullptr, destroy);
  if (code != SQLITE_OK) return code;
  return sqlite3_create_function(db, "json_insert", -1, flags, edits, insert, nullptr, nullptr);
}

}  // namespace skald::sink
