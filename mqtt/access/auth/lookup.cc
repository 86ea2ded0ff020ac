#include "mqtt/access/auth/lookup.h"

#include <absl/hash/hash.h>

#include <algorithm>
#include <utility>

#include "config/base/text.h"
#include "config/base/utf8.h"
#include "mqtt/access/auth/row_rules.h"
#include "mqtt/access/auth/stored_hash.h"

namespace skald::auth {

namespace {

using config::Database;
using config::Query;

struct Binding {
  std::string_view user_name;
  /// Names and passwords are compared byte by byte. Otherwise "Bob " could get the rows of "bob".
  bool takes_any_spelling = false;  ///< the exception for the user name
  int access = 0;
};

SqlRows run_query(const Query& query, const Lookup& lookup, const Binding& binding,
                  DatabaseReader::Run run) {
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
    const bool is_exact =
        one != Query::peerhost && !(one == Query::username && binding.takes_any_spelling);
    if (kind == Database::postgresql) {
      sql.append("$").append(std::to_string(values.size())).append(is_exact ? "::text" : "");
    } else {
      sql += !is_exact ? "?" : kind == Database::mysql ? "CAST(? AS BINARY)" : "(? COLLATE BINARY)";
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
    result.hash_digest = absl::HashOf(stored, salt) | 1;
  } else {
    result.outcome = LookupResult::no_user;
    result.notes.push_back("its row has no valid password: " + hash.error().message +
                           " (see `sql_hash`)");
  }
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
    const SqlRows rows = run_query(database.rights, lookup, {user}, run);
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

/// A collation may find "bob" for "BOB ". Bans and rules would then see a second user. So the row
/// must tell the name, or the name must match exactly. If the database compares the password, a
/// wrong one returns no row, and each spelling would get its own limit of failures. So the name
/// must match exactly then, too.
SqlRows DatabaseReader::find_user(const Lookup& lookup, Run run) {
  const Query& query = lookup.database->login;
  for (int tries = 0; tries < 2; ++tries) {
    const bool is_loose = returns_name_ && !query.has(Query::password);
    SqlRows rows = run_query(query, lookup, {lookup.user_name, is_loose}, run);
    // MySQL fails for a name with characters that the column cannot hold. Bytes always fit.
    if (rows.error != SqlRows::none && rows.error != SqlRows::connection && is_loose &&
        lookup.database->kind == Database::mysql)
      return run_query(query, lookup, {lookup.user_name}, run);
    if (rows.error != SqlRows::none || query.has(Query::password)) return rows;
    returns_name_ = rows.has("username");
    if (returns_name_ == is_loose) return rows;
  }
  return {SqlRows::statement, "its columns change from one answer to the next"};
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
  const SqlRows rows = find_user(lookup, run);
  if (!has_succeeded(rows, "sql_login", result)) return false;
  const std::string_view hash = hash_column(rows, *lookup.database);
  // Without the name, a query such as `SELECT count(*)` would admit everybody.
  if (hash.empty() && !(query.has(Query::password) && rows.has("username"))) {
    return fail_lookup(result, "sql_login",
                       "it must return password_hash; or compare ${password}, and return username");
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
  const bool has_new_hash =
      goes_on && lookup.is_refresh && result.hash_digest != lookup.hash_digest;
  if (goes_on && !is_gone) read_rights(lookup, run, rules, result);
  if (has_new_hash && !result.is_answered()) {
    result.outcome = LookupResult::found;
    result.claims.rules = std::make_shared<const GivenRules>();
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
