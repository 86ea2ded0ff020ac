// Runs the statements of logins in MySQL or MariaDB, by MariaDB's client library.
#include <errmsg.h>
#include <mysql.h>

#include "actors/sql/driver.h"
#include "config/base/free_by.h"

namespace skald::actors::sql {
namespace {

class MysqlDriver final : public Driver {
 public:
  MysqlDriver(const config::Database& database, const Deadline& deadline)
      : database_(database), deadline_(deadline) {}

  SqlRows run(const std::string& sql, const std::vector<std::string>& values) override {
    const std::unique_ptr<MYSQL_STMT, FreeBy<mysql_stmt_close>> owned(mysql_stmt_init(link_.get()));
    MYSQL_STMT* const statement = owned.get();
    if (statement == nullptr) return {SqlRows::connection, mysql_error(link_.get())};
    if (mysql_stmt_prepare(statement, sql.data(), sql.size()) != 0) return error_of(statement);
    if (mysql_stmt_param_count(statement) != values.size())
      return {SqlRows::statement, "a placeholder stands in a comment or a quoted text"};
    std::vector<MYSQL_BIND> bound;
    for (const std::string& value : values)
      bound.push_back(text_at(const_cast<char*>(value.data()), value.size()));
    if (mysql_stmt_bind_param(statement, bound.data()) != 0 || mysql_stmt_execute(statement) != 0)
      return error_of(statement);
    return read_rows(statement);
  }

 private:
  static MYSQL_BIND text_at(char* text, std::size_t size) {
    MYSQL_BIND bind{};
    bind.buffer_type = MYSQL_TYPE_STRING;
    bind.buffer = text;
    bind.buffer_length = size;
    return bind;
  }

  std::string connect() override {
    link_.reset(mysql_init(nullptr));
    MYSQL* const link = link_.get();
    if (link == nullptr) return "out of memory";
    const config::Url& url = database_.url;
    const auto set_text = [link](mysql_option option, std::string_view text) {
      if (!text.empty()) mysql_options(link, option, std::string(text).c_str());
    };
    // The library counts whole seconds, for each wait.
    const unsigned timeout_s = (database_.timeout_ms + 999) / 1000, no = 0;
    for (const auto option :
         {MYSQL_OPT_CONNECT_TIMEOUT, MYSQL_OPT_READ_TIMEOUT, MYSQL_OPT_WRITE_TIMEOUT})
      mysql_options(link, option, &timeout_s);
    const std::string socket(url.parameter("socket").value_or(""));
    const unsigned protocol = socket.empty() ? MYSQL_PROTOCOL_TCP : MYSQL_PROTOCOL_SOCKET;
    const my_bool verifies = !database_.ca_file.empty();
    const my_bool encrypts = verifies || url.parameter("ssl-mode") || url.parameter("ssl-cert");
    mysql_options(link, MYSQL_OPT_PROTOCOL, &protocol);
    mysql_options(link, MYSQL_OPT_LOCAL_INFILE, &no);
    mysql_options(link, MYSQL_OPT_SSL_ENFORCE, &encrypts);
    mysql_options(link, MYSQL_OPT_SSL_VERIFY_SERVER_CERT, &verifies);
    set_text(MYSQL_OPT_SSL_CA, database_.ca_file);
    set_text(MYSQL_OPT_SSL_CERT, url.parameter("ssl-cert").value_or(""));
    set_text(MYSQL_OPT_SSL_KEY, url.parameter("ssl-key").value_or(""));
    set_text(MYSQL_SET_CHARSET_NAME, "utf8mb4");
    if (mysql_real_connect(link, socket.empty() ? url.hosts[0].host.c_str() : "localhost",
                           url.user.c_str(), url.password.c_str(), url.path.c_str(),
                           url.hosts[0].port, socket.empty() ? nullptr : socket.c_str(),
                           0) == nullptr)
      return mysql_error(link);
    if (encrypts && mysql_get_ssl_cipher(link) == nullptr) return "the server does not offer TLS";
    // Otherwise, all statements of the connection could see the rows as its first one did.
    if (mysql_autocommit(link, 1) != 0) return mysql_error(link);
    // The server must give up, too, or statements that wait for a lock would take all its
    // connections. A proxy may not know the setting, so its failure does not matter.
    const std::string limit = mariadb_connection(link)
                                  ? "SET max_statement_time = " + std::to_string(timeout_s)
                                  : "SET max_execution_time = " + std::to_string(timeout_s * 1000);
    mysql_query(link, limit.c_str());
    mysql_query(link, "SET sql_mode = REPLACE(@@sql_mode, 'PAD_CHAR_TO_FULL_LENGTH', '')");
    return {};
  }

  SqlRows read_rows(MYSQL_STMT* statement) {
    SqlRows rows;
    const std::size_t count = mysql_stmt_field_count(statement);
    if (count == 0) return rows;
    // A fetch without buffers tells the length of each value.
    std::vector<MYSQL_BIND> lengths(count, text_at(nullptr, 0));
    for (std::size_t i = 0; i < count; ++i) {
      rows.columns.emplace_back(mariadb_stmt_fetch_fields(statement)[i].name);
      lengths[i].length = &lengths[i].length_value;
      lengths[i].is_null = &lengths[i].is_null_value;
    }
    if (mysql_stmt_bind_result(statement, lengths.data()) != 0) return error_of(statement);
    for (int status; (status = mysql_stmt_fetch(statement)) != MYSQL_NO_DATA;) {
      if (status != 0 && status != MYSQL_DATA_TRUNCATED) return error_of(statement);
      SqlRows::Row row(count);
      for (unsigned i = 0; i < count; ++i) {
        if (lengths[i].is_null_value != 0) continue;
        std::string& value = row[i].emplace(lengths[i].length_value, '\0');
        MYSQL_BIND into = text_at(value.data(), value.size());
        if (!value.empty() && mysql_stmt_fetch_column(statement, &into, i, 0) != 0)
          return error_of(statement);
      }
      if (rows.add(std::move(row))) continue;
      mariadb_cancel(link_.get());  // or closing the statement would read the rest
      is_spent = true;
      break;
    }
    return rows;
  }

  SqlRows error_of(MYSQL_STMT* statement) const {
    const unsigned code = mysql_stmt_errno(statement);
    if (code >= CR_MIN_ERROR && code <= CR_MAX_ERROR)
      return {SqlRows::connection,
              deadline_.left_ms() == 0 ? kTimedOut : mysql_stmt_error(statement)};
    return SqlRows::of_error(mysql_stmt_sqlstate(statement), mysql_stmt_error(statement));
  }

  const config::Database& database_;
  const Deadline& deadline_;
  std::unique_ptr<MYSQL, FreeBy<mysql_close>> link_;
};

}  // namespace

std::unique_ptr<Driver> make_mysql_driver(const config::Database& database,
                                          const Deadline& deadline) {
  return std::make_unique<MysqlDriver>(database, deadline);
}

}  // namespace skald::actors::sql
