// The sink target that writes messages to PostgreSQL. Each batch is one statement, whose parameters
// are arrays with the values of each column.
#include <libpq-fe.h>
#include <strings.h>

#include <algorithm>
#include <array>

#include "actors/sink/target.h"
#include "actors/sql/postgresql_link.h"
#include "config/base/coding.h"
#include "config/url.h"
#include "mqtt/connectors/sink/json.h"
#include "mqtt/connectors/sink/sqlstate.h"

namespace skald::actors {
namespace {

/// The column definitions of the sink's table. Keep docs/guides/sinks.md in step with them.
constexpr const char* kTableColumns =
    " (id uuid NOT NULL, time timestamptz NOT NULL, topic text NOT NULL, client_id text NOT NULL,"
    " username text NOT NULL, qos smallint NOT NULL, retain boolean NOT NULL, properties jsonb,"
    " payload bytea NOT NULL, payload_json jsonb, PRIMARY KEY (id, time))";
constexpr const char* kColumnNames =
    " id, time, topic, client_id, username, qos, retain, properties, payload, payload_json";
constexpr const char* kWithMessages =
    "WITH messages AS (SELECT id::uuid, time, topic, client_id, username, qos, retain,"
    " nullif(properties, '{}')::jsonb AS properties, payload,"
    " CASE WHEN is_json THEN convert_from(payload, 'UTF8')::jsonb END AS payload_json"
    " FROM (SELECT unnest($1::text[]), unnest($2::timestamptz[]), unnest($3::text[]), "
    "unnest($4::text[]), unnest($5::text[]),"
    " unnest($6::int2[]), unnest($7::bool[]), unnest($8::text[]), unnest($9::bytea[]), "
    "unnest($10::bool[]))"
    " AS m (id, time, topic, client_id, username, qos, retain, properties, payload, is_json))";
/// The PostgreSQL type OIDs of the elements of the array parameters $1 to $10.
constexpr std::array<Oid, 10> kElementTypes = {25, 1184, 25, 25, 25, 21, 16, 25, 17, 16};
// PostgreSQL's time origin, 2000-01-01, in microseconds since 1970.
constexpr std::uint64_t kYear2000Us = 946'684'800'000'000;

/// Encodes the batch as one array per column, in the binary format of array_recv().
std::vector<std::string> arrays_of(const sink::Rows& batch, bool has_unicode) {
  std::vector<std::string> arrays;
  for (const Oid type : kElementTypes) {
    std::string& array = arrays.emplace_back();
    for (const Oid word : {1U, 0U, type, static_cast<Oid>(batch.size()), 1U}) put_be32(array, word);
  }
  const auto flag = [](bool on) { return std::string_view(on ? "\1" : "\0", 1); };
  for (const sink::Row* one : batch) {
    std::string time, qos, properties;
    put_be64(time, one->time_us() - kYear2000Us);
    put_be16(qos, one->qos);
    sink::put_properties_json(properties, one->properties);
    const bool fits = has_unicode ||
                      (!one->payload.contains("\\u") &&
                       std::ranges::all_of(one->payload, [](unsigned char c) { return c < 0x80; }));
    const std::string_view row[] = {one->id,           time,
                                    one->topic,        one->client_id,
                                    one->user,         qos,
                                    flag(one->retain), properties,
                                    one->payload,      flag(fits && sink::is_jsonb(one->payload))};
    for (std::size_t i = 0; i < arrays.size(); ++i) {
      put_be32(arrays[i], static_cast<std::uint32_t>(row[i].size()));
      arrays[i].append(row[i]);
    }
  }
  return arrays;
}

class PostgresqlTarget final : public Target {
  static bool is_ok(const Outcome& outcome) { return outcome.kind == Outcome::Kind::taken; }

  Outcome deliver(const sink::Rows& batch) override {
    if (link_.get() == nullptr) {
      if (const Outcome opened = open(); !is_ok(opened)) return failed(opened.why);
    }
    if (batch.empty()) {
      return {.why = "PostgreSQL takes the login, and " +
                     (options().statement.empty() ? "rows for the table " + options().table
                                                  : "the statement")};
    }
    note_sending();
    Outcome outcome = run(statement(), arrays_of(batch, has_unicode()));
    if (outcome.kind == Outcome::Kind::failed) outcome.blame = sink::blame_of_sqlstate(state_);
    outcome.proves_nothing = !has_written_;
    if (is_ok(outcome) && has_written_) good_payload_ = batch.back()->payload;
    const bool lacks_value = outcome.kind == Outcome::Kind::refused && state_ == "23502";
    return lacks_value && !is_ok(check_columns()) ? failed(outcome.why, outcome.remote_text)
                                                  : outcome;
  }

  /// Writes the row with a good payload, and rolls that back. A statement without rows would need
  /// neither a transaction id nor a value of a sequence, and run no trigger. Any error may come
  /// before the one that all rows get, so only a success is evidence.
  Outcome probe_like(const sink::Row& suspect) override {
    if (link_.get() == nullptr) return Target::probe_like(suspect);
    sink::Row row = suspect;
    row.payload = good_payload_;
    // A trigger may write the row elsewhere, which the statement's count would not show.
    if (!submit(settings()) || !submit("BEGIN") || !submit("SET CONSTRAINTS ALL IMMEDIATE") ||
        !submit(statement(), arrays_of({&row}, has_unicode())) ||
        !submit("SELECT WHERE txid_current_if_assigned() IS NOT NULL") ||
        PQpipelineSync(link_.get()) == 0 || !submit("ROLLBACK") || PQpipelineSync(link_.get()) == 0)
      return broken();
    const Outcome tried = read_to_sync();
    if (tried.kind == Outcome::Kind::failed) return tried;
    const bool has_written = is_ok(tried) && has_written_;
    Outcome undone = read_to_sync();
    undone.proves_nothing = !has_written;
    return undone;
  }

  bool has_unicode() const {
    const char* encoding = PQparameterStatus(link_.get(), "server_encoding");
    return encoding != nullptr && std::string_view(encoding) == "UTF8";
  }

  /// Runs the statement for each message by itself, behind a savepoint, and commits the good ones.
  /// That takes two round trips. An error skips the commands up to the next sync, so only then does
  /// ROLLBACK TO undo something. A message is bad only if something is written after it.
  Outcome sort_out(const sink::Batch& batch, Outcome refusal) override {
    bool is_sent = submit(settings()) && submit("BEGIN") && submit("SAVEPOINT skald");
    for (const sink::Message* one : batch) {
      is_sent = is_sent && submit(statement(), arrays_of(sink::rows_of({one}), has_unicode())) &&
                submit("RELEASE skald") && submit("SAVEPOINT skald") &&
                PQpipelineSync(link_.get()) != 0 && submit("ROLLBACK TO skald");
    }
    if (!is_sent) return broken();
    Outcome sorted = refusal;
    std::size_t proven_rows = 0;
    for (const sink::Message* one : batch) {
      const Outcome own = read_to_sync();
      if (own.kind == Outcome::Kind::failed) return own;  // the connection ends, and undoes all
      if (!is_ok(own)) sorted.bad_rows[sorted.taken.size()] = {own.why, own.remote_text};
      sorted.taken.resize(sorted.taken.size() + one->row_count(), is_ok(own));
      if (is_ok(own) && has_written_) proven_rows = sorted.taken.size();
    }
    const Outcome commit = run("COMMIT");
    if (!is_ok(commit) || sorted.bad_rows.empty()) return commit;
    const auto unproven = sorted.bad_rows.lower_bound(proven_rows);
    if (unproven == sorted.bad_rows.end()) return sorted;
    Outcome probed = probe_like(*sink::rows_of(batch)[unproven->first]);
    probed.taken = sorted.taken;
    if (probed.proves_nothing) sorted.bad_rows.erase(unproven, sorted.bad_rows.end());
    return is_ok(probed) ? sorted : probed;
  }

  /// Fails if the table has an extra NOT NULL column that no default or trigger fills, because it
  /// would reject every message.
  Outcome check_columns() {
    if (!options().statement.empty()) return {};
    const Outcome outcome =
        run("SELECT attname FROM pg_attribute WHERE attrelid = '" + options().table +
            "'::regclass AND attnum > 0 AND attnotnull AND NOT atthasdef AND attidentity = '' AND "
            "attname <> ALL ('{" +
            kColumnNames +
            "}') AND NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = attrelid AND NOT "
            "tgisinternal)");
    if (value_.empty()) return outcome;
    return failed("the column " + value_ + " of " + options().table +
                  " is NOT NULL, and needs a default");
  }

  std::string statement() const {
    const std::string& own = options().statement;
    if (own.empty()) {
      return kWithMessages + (" INSERT INTO " + options().table) + " (" + kColumnNames +
             ") SELECT * FROM messages ON CONFLICT (" + key_ + ") DO NOTHING";
    }
    const std::string text = own.substr(std::min(own.find_first_not_of(" \t\r\n"), own.size()));
    return kWithMessages +
           (strncasecmp(text.c_str(), "with", 4) == 0 ? "," + text.substr(4) : " " + text);
  }

  /// Connects, and runs the statement with no rows, to find errors that do not depend on any
  /// message.
  Outcome open() {
    Outcome outcome = connect();
    if (!is_ok(outcome)) return outcome;
    outcome = run(statement(), arrays_of({}, true));
    const auto lacks_key = [this] { return state_ == "42P10" && options().statement.empty(); };
    if (lacks_key()) {
      key_ = "id";  // a table may also have this key alone
      outcome = run(statement(), arrays_of({}, true));
    }
    if (is_ok(outcome)) return check_columns();
    if (lacks_key()) outcome.why += "; the table needs the primary key (id, time)";
    if (state_ != "42P01" || !options().create_table || !options().statement.empty())
      return outcome;
    return run("CREATE TABLE IF NOT EXISTS " + options().table + kTableColumns);
  }

  Outcome connect() {
    const config::SinkOptions& o = options();
    // Use our own error text, because libpq's would repeat the malformed URL.
    std::optional<config::Url> url = config::parse_url(o.url);
    if (!url) return failed("`url` is malformed, or has a parameter that libpq does not know");
    sql::PostgresqlSettings defaults{{"target_session_attrs", "read-write"}};
    // The password and the certificate that libpq would find in the environment and the home
    // directory are only for the hosts of the node's own file.
    if (!o.is_of_file) {
      defaults.insert(
          defaults.end(),
          {{"password", "/nonexistent"}, {"sslcert", "/nonexistent"}, {"gssencmode", "disable"}});
    }
    if (!o.ca_file.empty()) defaults.emplace_back("sslmode", "verify-full");
    return outcome_of(
        link_.open(defaults, *url,
                   {{"user", o.user},
                    {"password", o.password},
                    {"sslrootcert", o.ca_file},
                    {"sslcert", o.certificate_file},
                    {"sslkey", o.key_file.empty() ? o.certificate_file : o.key_file}}));
  }

  Outcome outcome_of(sql::PostgresqlLink::Step step) {
    using Step = sql::PostgresqlLink::Step;
    return step == Step::done ? Outcome{} : step == Step::broken ? broken() : timed_out();
  }

  /// Each transaction begins with these settings. They make confirmed rows survive a
  /// crash of the server, and make it abort statements that we have given up on. Settings of the
  /// session would not do: behind a pooler, other programs would get them, and we might not.
  std::string settings() const {
    return "SELECT set_config('synchronous_commit', "
           "replace(current_setting('synchronous_commit'), 'off', 'local'), true), "
           "set_config('statement_timeout', '" +
           std::to_string(options().timeout_ms) + "', true)";
  }

  bool submit(const std::string& sql, const std::vector<std::string>& arrays = {}) {
    std::vector<const char*> values;
    std::vector<int> sizes;
    for (const std::string& array : arrays) {
      values.push_back(array.data());
      sizes.push_back(static_cast<int>(array.size()));
    }
    const std::vector<int> binary(arrays.size(), 1);
    return PQsendQueryParams(link_.get(), sql.c_str(), static_cast<int>(arrays.size()), nullptr,
                             values.data(), sizes.data(), binary.data(), 0) != 0;
  }

  /// Runs a statement and reads all its results, because only the last result confirms the commit.
  Outcome run(const std::string& sql, const std::vector<std::string>& arrays = {}) {
    state_.clear();
    value_.clear();
    if (!submit(settings()) || !submit(sql, arrays) || PQpipelineSync(link_.get()) == 0)
      return broken();
    const Outcome outcome = read_to_sync();
    const bool is_over =
        outcome.kind == Outcome::Kind::failed || PQtransactionStatus(link_.get()) == PQTRANS_IDLE;
    return is_over ? outcome : broken();
  }

  /// Returns the first error before the next sync, if any.
  Outcome read_to_sync() {
    Outcome outcome;
    has_written_ = false;
    for (bool is_of_settings = true; PQstatus(link_.get()) != CONNECTION_BAD;) {
      if (const Outcome ready = outcome_of(link_.await_result()); !is_ok(ready)) return ready;
      const std::unique_ptr<PGresult, void (*)(PGresult*)> result(PQgetResult(link_.get()),
                                                                  PQclear);
      if (!result) {  // the end of one statement's results
        is_of_settings = false;
        if (!may_wait()) return timed_out();
        continue;
      }
      const ExecStatusType status = PQresultStatus(result.get());
      if (status == PGRES_PIPELINE_SYNC) return outcome;
      if (status != PGRES_COMMAND_OK && status != PGRES_TUPLES_OK && is_ok(outcome))
        outcome = outcome_of(result.get());
      has_written_ |= !is_of_settings && *PQcmdTuples(result.get()) > '0';
      if (!is_of_settings && PQntuples(result.get()) > 0 && PQnfields(result.get()) > 0)
        value_ = PQgetvalue(result.get(), 0, 0);
    }
    return broken();
  }

  Outcome outcome_of(const PGresult* error) {
    const auto field = [error](int name) {
      const char* text = PQresultErrorField(error, name);
      return std::string(text == nullptr ? "" : text);
    };
    state_ = field(PG_DIAG_SQLSTATE);
    if (state_.empty()) return broken();
    Outcome outcome = failure("PostgreSQL answers " + state_, field(PG_DIAG_MESSAGE_PRIMARY));
    if (sink::is_bad_row(state_, !field(PG_DIAG_CONSTRAINT_NAME).empty()))
      outcome.kind = Outcome::Kind::refused;
    return outcome;
  }

  Outcome broken() const {
    return failure("the connection to PostgreSQL fails", PQerrorMessage(link_.get()));
  }

  sql::PostgresqlLink link_{[this] { return may_wait(); }};
  std::string key_ = "id, time";    // the columns of the table's primary key
  std::string state_;               // SQLSTATE of the last statement's error; empty: none
  std::string value_;               // the first value that the last statement returned
  bool has_written_ = false;        // a statement before the last sync has counted a row
  std::string good_payload_ = "0";  // the last one written; at first, both JSON and a number
};

}  // namespace

std::unique_ptr<Target> make_postgresql_target() { return std::make_unique<PostgresqlTarget>(); }

}  // namespace skald::actors
