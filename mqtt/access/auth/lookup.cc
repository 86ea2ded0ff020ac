#include "mqtt/access/auth/lookup.h"

#include <algorithm>
#include <utility>

#include "config/base/text.h"
#include "config/base/utf8.h"
#include "mqtt/access/auth/query_edits.h"
#include "mqtt/access/auth/row_rules.h"
#include "mqtt/access/auth/stored_hash.h"
#include "mqtt/access/auth/stored_user.h"

namespace skald::auth {

namespace {

using config::Database;
using config::Query;

struct Binding {
  std::string_view user_name;
  /// Names and passwords are compared byte by byte. Otherwise "Bob " could get the rows of "bob".
  bool takes_any_spelling = false;  ///< the exception for the user name
  bool takes_any_client_id = false;
  int access = 0;
};

/// A parameter that MySQL compares exactly, after the text `sql`. Bytes can use any index. But they
/// differ from a name in another character set, and functions such as lower() leave them alone.
/// Passwords are always bytes.
const char* exact_in_mysql(std::string_view sql, std::string_view name) {
  const bool is_argument = sql.ends_with('(') && !sql.ends_with(" (");
  if (name.empty() ||
      (!is_argument && std::ranges::all_of(name, [](unsigned char c) { return c < 0x80; })))
    return "CAST(? AS BINARY)";
  // The collations that count trailing blanks have other names in MariaDB and MySQL.
  return "(CONVERT(? USING utf8mb4) COLLATE utf8mb4_bin /*M! COLLATE utf8mb4_nopad_bin */ "
         "/*!80017 COLLATE utf8mb4_0900_bin */)";
}

SqlRows run_query(const Query& query, const Lookup& lookup, const Binding& binding,
                  DatabaseReader::Run run) {
  if (!query.is_set()) return {SqlRows::invalid};
  const Database::Kind kind = lookup.database->kind;
  const std::string_view texts[] = {binding.user_name, lookup.client_id, lookup.password,
                                    lookup.address};
  std::string sql = query.texts.front();
  std::vector<std::string> values;
  for (std::size_t i = 0; i < query.placeholders.size(); sql += query.texts[++i]) {
    const Query::Placeholder one = query.placeholders[i];
    if (one == Query::access) {
      sql += std::to_string(binding.access);
      continue;
    }
    values.emplace_back(texts[one]);
    const bool is_exact = one != Query::peerhost &&
                          !(one == Query::username && binding.takes_any_spelling) &&
                          !(one == Query::clientid && binding.takes_any_client_id);
    if (kind == Database::postgresql) {
      sql.append("$").append(std::to_string(values.size())).append(is_exact ? "::text" : "");
    } else if (is_exact && kind == Database::mysql) {
      sql += exact_in_mysql(sql, one == Query::password ? "" : texts[one]);
    } else {
      sql += is_exact ? "(? COLLATE BINARY)" : "?";
    }
  }
  return run(sql, values);
}

bool fail_lookup(LookupResult& result, const char* key, std::string why) {
  result.outcome = LookupResult::failed;
  result.key = key;
  result.why = std::move(why);
  return false;
}

/// Returns false, and completes the result, if the statement has failed.
bool has_succeeded(const SqlRows& rows, const char* key, LookupResult& result) {
  if (rows.error == SqlRows::none) return true;
  fail_lookup(result, rows.error == SqlRows::connection ? "sql_url" : key, rows.why);
  if (rows.error == SqlRows::values) result.outcome = LookupResult::rejected;
  return false;
}

bool is_sql_text(std::string_view text) {
  for (Character first; !text.empty(); text.remove_prefix(first.size)) {
    first = character_at(text);
    if (first.code == 0) return false;
  }
  return true;
}

/// Empty if the database compares the password. An answer of one column is the hash under any
/// name, as in mosquitto-go-auth. That does not hold for plain text, or a count of 0 would be a
/// password.
std::string_view hash_column(const SqlRows& rows, const Database& database) {
  for (const std::string_view name : {"password_hash", "password"}) {
    if (rows.has(name)) return name;
  }
  const bool is_alone = rows.columns.size() == 1 && !rows.has("username");
  if (!is_alone || database.hash == "plain" || database.login.has(Query::password)) return {};
  return rows.columns.front();
}

void take_hash(const std::string& stored, const std::string& salt, const Database& database,
               LookupResult& result) {
  Result<PasswordHash> hash = read_stored_hash(stored, salt, database.hash);
  if (hash) {
    result.hash = std::move(*hash);
    result.hash_digest = short_digest_of(stored + '\0' + salt);
  } else {
    result.outcome = LookupResult::no_user;
    result.notes.push_back("its row has no valid password: " + hash.error().message +
                           " (see `sql_hash`)");
  }
}

/// A row allows only for the exact name, because a namesake may be another user. But it denies for
/// each name that the database takes for the same.
SqlRows rows_of_rights(const Lookup& lookup, const std::string& user, DatabaseReader::Run run) {
  const Query& query = lookup.database->rights;
  SqlRows rows = run_query(query, lookup, {user}, run);
  if (rows.error != SqlRows::none || !rows.has("permission")) return rows;
  SqlRows loose = run_query(query, lookup, {user, true, true}, run);
  // A text that does not fit its column has no rows there. The client chooses its id, though.
  if (loose.is_unfit()) loose = run_query(query, lookup, {user, true}, run);
  if (loose.is_unfit()) return rows;
  if (loose.error != SqlRows::none) return loose;
  if (loose.columns != rows.columns)
    return {SqlRows::statement, "its columns change from one answer to the next"};
  auto next = rows.rows.begin();
  for (const SqlRows::Row& row : loose.rows) {
    if (next != rows.rows.end() && *next == row) {
      ++next;
    } else if (!equal_ignoring_case(trimmed(loose.find(row, "permission")->value_or("")),
                                    "allow")) {
      next = rows.rows.insert(next, row) + 1;
    }
  }
  return rows;
}

void read_rights(const Lookup& lookup, DatabaseReader::Run run, RowRules& rules,
                 LookupResult& result) {
  const Database& database = *lookup.database;
  const std::string& user = result.claims.user;
  if (database.superuser.is_set()) {
    const SqlRows rows = run_query(database.superuser, lookup, {user}, run);
    if (!has_succeeded(rows, "sql_superuser", result)) return;
    if (!rows.rows.empty() && !rows.columns.empty() && is_sql_true(rows.rows[0][0]))
      rules.allow_everything();
  }
  if (!database.rights.is_set() || rules.allows_everything()) return;
  if (!database.rights.has(Query::access)) {
    const SqlRows rows = rows_of_rights(lookup, user, run);
    if (has_succeeded(rows, "sql_rights", result) && !rules.add(rows))
      fail_lookup(result, "sql_rights",
                  "it needs the columns permission, action and topic; or publish_acl and "
                  "subscribe_acl; or the placeholder ${access}");
    return;
  }
  constexpr std::pair<int, Action> kAccess[] = {
      {1, Action::receive}, {2, Action::publish}, {4, Action::subscribe}};
  for (const auto& [access, action] : kAccess) {
    const SqlRows rows =
        run_query(database.rights, lookup, {.user_name = user, .access = access}, run);
    if (!has_succeeded(rows, "sql_rights", result)) return;
    rules.add_filters(rows, action);
  }
}

}  // namespace

SqlRows SqlRows::of_error(std::string_view state, const std::string& text) {
  // MySQL has HY for collations that do not mix, and 21 and 23 for some faults of columns.
  if (std::string_view("0A 21 23 42 HY").contains(state.substr(0, 2))) return {invalid, text};
  if (!state.starts_with("22")) return {statement, text};
  return {values,
          "a value does not fit its type or collation (SQLSTATE " + std::string(state) + ")"};
}

bool SqlRows::add(Row row) {
  for (const auto& value : row) bytes += value ? value->size() : 0;
  if (rows.size() < kMaxRows && bytes <= kMaxBytes) {
    rows.push_back(std::move(row));
    return true;
  }
  error = statement;
  why = "it returns more than 10,000 rows or 4 MiB for one client";
  return false;
}

bool SqlRows::has(std::string_view column) const {
  return std::ranges::any_of(
      columns, [column](const auto& one) { return equal_ignoring_case(one, column); });
}

const std::optional<std::string>* SqlRows::find(const Row& row, std::string_view column) const {
  for (std::size_t i = 0; i < columns.size(); ++i) {
    if (equal_ignoring_case(columns[i], column)) return &row[i];
  }
  return nullptr;
}

/// The query itself may ignore case or blanks, as with lower() or a numeric column. So `user`
/// becomes the name in the column that the query compares, if that name finds the same row.
/// Otherwise it becomes the plainest spelling that does.
SqlRows DatabaseReader::find_exactly(Lookup lookup, Run run, std::string& user) {
  const Query& login = lookup.database->login;
  const bool by_name = login.has(Query::username);
  Query query =
      adds_name_ ? with_name_column(login, by_name ? Query::username : Query::clientid) : Query{};
  const auto rows_of = [&](const std::string& name) {
    (by_name ? lookup.user_name : lookup.client_id) = name;
    return run_query(query, lookup, {lookup.user_name}, run);
  };
  SqlRows rows = rows_of(user);
  if (rows.error == SqlRows::invalid) {
    query = login;
    rows = rows_of(user);
    if (rows.error == SqlRows::none) adds_name_ = false;
  }
  const bool has_name = rows.has(kNameColumn);
  const auto renames = [&](const std::string& name) {
    if (name == user) return true;
    SqlRows other = rows_of(name);
    if (other.error != SqlRows::none && !other.is_unfit()) {
      rows.error = other.error;
      rows.why = other.why;
    }
    if (name.empty() || other.rows.empty() || other.rows[0] != rows.rows[0]) return false;
    user = name;
    return true;
  };
  if (rows.error == SqlRows::none && !rows.rows.empty() && !rows.has("username") &&
      !(has_name && renames(rows.rows[0].back().value_or("")))) {
    renames(std::string(trimmed(user)));
    renames(lower_case(user));
    renames(user.substr(std::min(user.find_first_not_of("+0"), user.size())));
  }
  if (has_name) rows.columns.pop_back();
  return rows;
}

/// A collation may find "bob" for "BOB ". Bans and rules would then see a second user. So the row
/// must tell the name, or the name must match exactly. If the database compares the password, a
/// wrong one returns no row, and each spelling would get its own limit of failures. So the name
/// must match exactly then, too.
SqlRows DatabaseReader::find_user(const Lookup& lookup, Run run, std::string& user) {
  const Query& query = lookup.database->login;
  if (query.has(Query::password)) return run_query(query, lookup, {lookup.user_name}, run);
  if (returns_name_) {
    SqlRows rows = run_query(query, lookup, {lookup.user_name, true}, run);
    // MySQL fails for a name with characters that the column cannot hold. An exact one always fits.
    const bool is_unfit = rows.is_unfit() && lookup.database->kind == Database::mysql;
    if (rows.error == SqlRows::none ? rows.has("username") : !is_unfit) return rows;
  }
  SqlRows rows = find_exactly(lookup, run, user);
  if (rows.error == SqlRows::none) returns_name_ = rows.has("username");
  return rows;
}

/// Returns false if no more queries must run.
bool DatabaseReader::read_user(const Lookup& lookup, Run run, RowRules& rules,
                               LookupResult& result) {
  const Query& query = lookup.database->login;
  // A name that the query does not check would be the client's free choice.
  if (!query.has(Query::username)) result.claims.user = lookup.client_id;
  if (!is_sql_text(lookup.password)) {
    result.outcome = LookupResult::no_user;
    return false;
  }
  SqlRows rows = find_user(lookup, run, result.claims.user);
  if (!has_succeeded(rows, "sql_login", result)) return false;
  const std::string_view hash = hash_column(rows, *lookup.database);
  // Without the name, a query such as `SELECT count(*)` would admit everybody.
  if (hash.empty() && !(query.has(Query::password) && rows.has("username"))) {
    return fail_lookup(result, "sql_login",
                       "it must return password_hash; or compare ${password}, and return username");
  }
  // The will of a client with an old password is published, but not that of a deleted user.
  if (rows.rows.empty() && lookup.is_refresh && query.has(Query::password)) {
    rows = run_query(with_other_password(query), lookup, {lookup.user_name}, run);
    result.has_new_password = true;
  }
  // The queries for rights run all the same, so that the time does not tell which users exist.
  if (rows.rows.empty()) {
    result.outcome = LookupResult::no_user;
    return true;
  }
  const auto text = [&rows](std::string_view column) {
    const std::optional<std::string>* value = rows.find(rows.rows.front(), column);
    return value != nullptr ? value->value_or("") : "";
  };
  if (rows.has("username")) result.claims.user = text("username");
  if (rows.has("tenant")) result.claims.tenant = text("tenant");
  if (const std::string id = text("owner_id"); !id.empty()) result.owner_id = short_digest_of(id);
  if (!hash.empty()) take_hash(text(hash), text("salt"), *lookup.database, result);
  if (is_sql_true(text("is_superuser"))) rules.allow_everything();
  rules.add_lists(rows, rows.rows.front());
  return true;
}

LookupResult DatabaseReader::read(const Lookup& lookup, Run run) {
  LookupResult result;
  result.claims.user = lookup.user_name;
  RowRules rules(result.notes);
  const bool goes_on = !lookup.logs_in || read_user(lookup, run, rules, result);
  // A failure of the next query must not hide that a connected client has lost its login. After a
  // change of its password, the rights are still needed for its will.
  const bool is_gone = lookup.is_refresh && result.outcome == LookupResult::no_user;
  result.has_new_password |=
      goes_on && lookup.is_refresh && result.hash_digest != lookup.hash_digest;
  if (goes_on && !is_gone && lookup.reads_rights) read_rights(lookup, run, rules, result);
  if (result.has_new_password && !result.is_answered()) {
    result.outcome = LookupResult::found;
    return result;
  }
  // The values of a connected client have fitted before, and MySQL takes any bytes.
  if (result.outcome == LookupResult::rejected &&
      (lookup.is_refresh || lookup.database->kind == Database::mysql))
    result.outcome = LookupResult::failed;
  result.claims.rules = rules.take();
  result.has_valid_rights = rules.are_valid();
  return result;
}

}  // namespace skald::auth
