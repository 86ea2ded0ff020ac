#include "config/database.h"

#include <curl/curl.h>

#include <array>
#include <string_view>
#include <tuple>
#include <utility>

#include "config/base/free_by.h"
#include "config/base/text.h"
#include "config/sql_text.h"

namespace skald::config {
namespace {

constexpr std::array<std::string_view, 5> kQueryPlaceholders = {
    "${username}", "${clientid}", "${password}", "${peerhost}", "${access}"};

bool begins_with_parameter(std::string_view sql, Database::Kind kind) {
  // In PostgreSQL, `?` is an operator of JSON.
  if (sql.starts_with('?')) return kind != Database::postgresql;
  return sql.size() > 1 && sql[0] == '$' && sql[1] >= '0' && sql[1] <= '9';
}

/// `foreign` is the placeholder that has no value in this query.
Result<Query> parse_query(std::string_view sql, Database::Kind kind, Query::Placeholder foreign) {
  if (sql.empty()) return Query{};
  Query query{.texts = {""}};
  while (!sql.empty()) {
    std::size_t length = inert_length(sql);
    const bool is_quoted = length >= 2 && sql[0] != '-' && sql[0] != '/';
    if (length == 0) length = sql.starts_with("${") ? sql.substr(0, sql.find('}')).size() + 1 : 1;
    const std::string_view token = sql.substr(0, length);
    // Queries for EMQX may have quotes around a placeholder.
    const std::string_view word = is_quoted ? token.substr(1, length - 2) : token;
    const auto index = std::ranges::find(kQueryPlaceholders, word) - kQueryPlaceholders.begin();
    if (index == foreign) return Error{std::string(word) + " has no value in this query"};
    if (index < std::ssize(kQueryPlaceholders)) {
      query.placeholders.push_back(static_cast<Query::Placeholder>(index));
      query.texts.emplace_back();
    } else if (is_quoted && word.contains("${")) {
      return Error{"a placeholder cannot be a part of a quoted text; join the parts in SQL"};
    } else if (word.starts_with("${") || begins_with_parameter(sql, kind)) {
      return Error{
          "the placeholders are ${username}, ${clientid} and ${peerhost}; ${password} in "
          "sql_login, and ${access} in sql_rights"};
    } else {
      query.texts.back().append(token);
    }
    sql.remove_prefix(token.size());
  }
  return query;
}

void decode_percents(std::string& text) {
  int size = 0;
  const std::unique_ptr<char, FreeBy<curl_free>> decoded(
      curl_easy_unescape(nullptr, text.c_str(), 0, &size));
  if (decoded) text.assign(decoded.get(), size);
}

Status take_database_url(const std::string& text, Database& database) {
  constexpr std::string_view kSqlite = "sqlite://";
  if (text.starts_with(kSqlite) && text.size() > kSqlite.size()) {
    database.kind = Database::sqlite;
    database.url.path = text.substr(kSqlite.size());
    return {};
  }
  const bool is_mysql = text.starts_with("mysql://") || text.starts_with("mariadb://");
  const bool is_postgresql = text.starts_with("postgresql://") || text.starts_with("postgres://");
  std::optional<Url> url = is_mysql || is_postgresql ? parse_url(text) : std::nullopt;
  if (!url) {
    return Error{
        "must be like postgresql://USER@HOST/NAME, mysql://USER@HOST/NAME or sqlite:///PATH, with "
        "percent escapes for special characters"};
  }
  database.url = std::move(*url);
  if (is_postgresql) return {};
  database.kind = Database::mysql;
  database.url.path.erase(0, 1);
  for (std::string* part : {&database.url.user, &database.url.password, &database.url.path})
    decode_percents(*part);
  for (auto& [name, value] : database.url.parameters) {
    decode_percents(value);
    if (name != "socket" && name != "ssl-cert" && name != "ssl-key" &&
        !(name == "ssl-mode" && lower_case(value) == "required"))
      return Error{"the parameters for MySQL are socket, ssl-cert, ssl-key and ssl-mode=required"};
  }
  return {};
}

}  // namespace

Result<Database> database_of(const AuthOptions& auth) {
  Database database{.ca_file = auth.sql_ca_file,
                    .hash = auth.sql_hash,
                    .timeout_ms = auth.sql_timeout_ms,
                    .refresh_ms = std::uint64_t{auth.sql_refresh_s} * 1000};
  if (const Status taken = take_database_url(auth.sql_url, database); !taken)
    return Error{"sql_url: " + taken.error().message};
  const std::tuple<std::string, const std::string&, Query&, Query::Placeholder> queries[] = {
      {"sql_login", auth.sql_login, database.login, Query::access},
      {"sql_rights", auth.sql_rights, database.rights, Query::password},
      {"sql_superuser", auth.sql_superuser, database.superuser, Query::password}};
  for (const auto& [key, text, query, foreign] : queries) {
    Result<Query> parsed = parse_query(text, database.kind, foreign);
    if (!parsed) return Error{key + ": " + parsed.error().message};
    query = std::move(*parsed);
  }
  const Query &login = database.login, &superuser = database.superuser;
  if (!login.is_set() && !database.rights.is_set())
    return Error{"sql_url: needs sql_login or sql_rights"};
  if (login.is_set() && !login.has(Query::username) && !login.has(Query::clientid))
    return Error{"sql_login: must find its user by ${username} or ${clientid}"};
  if (superuser.is_set() && !superuser.has(Query::username) && !superuser.has(Query::clientid))
    return Error{"sql_superuser: must find its user by ${username} or ${clientid}"};
  if (superuser.has(Query::access))
    return Error{"sql_superuser: ${access} has no value in this query"};
  if (database.rights.is_set() && !auth.http_rights_url.empty())
    return Error{"sql_rights: cannot be set together with http_rights_url"};
  return database;
}

}  // namespace skald::config
