// A lookup: the queries with which a database is asked about one client, and what their rows mean.
//
// Does no I/O; the caller runs each statement. A lookup takes place at the login, and again every
// `auth.sql_refresh_s` while the client is connected. docs/guides/databases.md has the columns.
#pragma once

#include <absl/functional/function_ref.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "config/database.h"
#include "mqtt/access/auth/identity.h"
#include "mqtt/access/auth/password.h"

namespace skald::auth {

class RowRules;

/// A refresh without an answer is repeated within this time.
inline constexpr std::uint64_t kRefreshAgainMs = 5000;

struct Lookup {
  config::DatabaseRef database;
  bool logs_in = false;     ///< false: the client has logged in elsewhere, and needs only rights
  bool is_refresh = false;  ///< the client has logged in before
  bool reads_rights = true;
  // The values of the placeholders. The password is kept only if the login query has it.
  std::string user_name{};
  std::string client_id{};
  std::string address{};
  std::string password{};
  // These are set once it belongs to an Identity.
  std::uint64_t hash_digest = 0;  ///< LookupResult::hash_digest at the login
  std::uint64_t owner_id = 0;     ///< likewise
  std::uint64_t read_ms = 0;      ///< the node time from which `sql_refresh_s` counts

  /// False for a client that has logged in already, and only needs its rows.
  bool tries_password() const { return logs_in && !is_refresh; }
};
using LookupRef = std::shared_ptr<const Lookup>;

struct LookupResult {
  enum Outcome : std::uint8_t {
    found,
    no_user,   ///< or the database has found the password wrong
    rejected,  ///< like `failed`, but a new client's own values may be the cause
    failed,    ///< the database is down or slow, or a query is faulty
  };

  Outcome outcome = found;
  /// For `rejected` and `failed`: the key of the query or `sql_url`, and the reason. Never a hash
  /// or password.
  const char* key = "";
  std::string why{};
  Claims claims{.credential = kByDatabase};
  /// Absent if the database has compared the password, or the row has no valid one.
  std::optional<PasswordHash> hash{};
  std::uint64_t hash_digest = 0;  ///< changes with the stored password; 0 without one
  std::uint64_t owner_id = 0;     ///< a digest of that column; 0 without one
  /// At a refresh: the row is there, but has another password. If `key` is set, the rights could
  /// not be read.
  bool has_new_password = false;
  bool has_valid_rights = true;      ///< if false, the client is refused, and `notes` tell why
  std::vector<std::string> notes{};  ///< for operators: the parts of its rows that are left out

  bool is_answered() const { return outcome == found || outcome == no_user; }
};
using LookupResultRef = std::shared_ptr<const LookupResult>;

/// The answer of a database to one statement.
struct SqlRows {
  /// An `invalid` statement fails each time, whereas `statement` may pass.
  enum Error : std::uint8_t { none, values, invalid, statement, connection };
  using Row = std::vector<std::optional<std::string>>;  ///< as text; absent for NULL
  static constexpr std::size_t kMaxRows = 10'000;
  static constexpr std::size_t kMaxBytes = 4 << 20;

  Error error = none;
  std::string why{};
  std::vector<std::string> columns{};  ///< also if there is no row
  std::vector<Row> rows{};
  std::size_t bytes = 0;

  /// An error with this SQLSTATE. The text of one about a value is dropped, because it may quote a
  /// password.
  static SqlRows of_error(std::string_view state, const std::string& text);
  /// Returns false, and sets the error, once the rows are beyond their limits.
  bool add(Row row);
  /// The value in the column of this name, in either case. Null if there is no such column.
  const std::optional<std::string>* find(const Row& row, std::string_view column) const;
  bool has(std::string_view column) const;
  /// True for an error that a parameter's value or type may have caused.
  bool is_unfit() const { return error == values || error == invalid; }
};

/// Makes the lookups of one connection to a database.
class DatabaseReader {
 public:
  /// Runs a statement, with `values` bound to its parameters as text.
  using Run =
      absl::FunctionRef<SqlRows(const std::string& sql, const std::vector<std::string>& values)>;

  LookupResult read(const Lookup& lookup, Run run);

 private:
  SqlRows find_exactly(Lookup lookup, Run run, std::string& user);
  SqlRows find_user(const Lookup& lookup, Run run, std::string& user);
  bool read_user(const Lookup& lookup, Run run, RowRules& rules, LookupResult& result);

  bool returns_name_ = true;  // the last answer to the login query had the column `username`
  bool adds_name_ = true;     // the database has not refused with_name_column()
};

}  // namespace skald::auth
