#include "tools/skald/sqlite_file.h"

#include <jansson.h>
#include <sqlite3.h>

#include <array>
#include <cstdlib>
#include <memory>
#include <optional>
#include <utility>

#include "mqtt/protocol/codec/encoder.h"

namespace skald::tools {

namespace {

using mosquitto::Database;
using mosquitto::QueuedMessage;
using mosquitto::StoredMessage;
using mosquitto::StoredSession;

constexpr std::size_t kLongest = 0xFFFF;  // maximum length of an MQTT string

struct Close {
  void operator()(sqlite3* database) const { sqlite3_close(database); }
  void operator()(sqlite3_stmt* query) const { sqlite3_finalize(query); }
  void operator()(json_t* value) const { json_decref(value); }
};
using SqliteHandle = std::unique_ptr<sqlite3, Close>;

/// Iterates over the rows of one query.
class Rows {
 public:
  Rows(sqlite3* database, const char* query) : database_(database) {
    sqlite3_stmt* made = nullptr;
    code_ = sqlite3_prepare_v2(database, query, -1, &made, nullptr);
    query_.reset(made);
  }

  bool next() {
    if (code_ == SQLITE_OK || code_ == SQLITE_ROW) code_ = sqlite3_step(query_.get());
    return code_ == SQLITE_ROW;
  }
  /// The error that made next() return false; empty at the normal end of the rows.
  std::string damage() const {
    return code_ == SQLITE_DONE ? std::string() : std::string(sqlite3_errmsg(database_));
  }

  std::int64_t number(int column) const { return sqlite3_column_int64(query_.get(), column); }
  std::string text(int column) const {
    // sqlite3_column_blob() may convert the value and change its size, so call it before
    // sqlite3_column_bytes().
    const void* const bytes = sqlite3_column_blob(query_.get(), column);
    const int size = sqlite3_column_bytes(query_.get(), column);
    return bytes == nullptr
               ? std::string()
               : std::string(static_cast<const char*>(bytes), static_cast<std::size_t>(size));
  }

 private:
  sqlite3* const database_;
  std::unique_ptr<sqlite3_stmt, Close> query_;
  int code_ = SQLITE_OK;
};

std::string bytes_of_hex(std::string_view text) {
  std::string bytes;
  for (std::size_t i = 0; i + 1 < text.size(); i += 2) {
    const char digits[] = {text[i], text[i + 1], '\0'};
    bytes.push_back(static_cast<char>(std::strtoul(digits, nullptr, 16)));
  }
  return bytes;
}

void put_property(std::string_view name, const json_t* property, std::string& out) {
  const json_t* const value = json_object_get(property, "value");
  if (name == "payload-format-indicator") {
    out.push_back('\x01');
    out.push_back(json_integer_value(value) == 0 ? '\0' : '\1');
    return;
  }
  const char* const text = json_string_value(value);
  if (text == nullptr) return;
  const std::string content = name == "correlation-data" ? bytes_of_hex(text) : text;
  const char* const key = json_string_value(json_object_get(property, "name"));
  if (content.size() > kLongest) return;
  constexpr std::array<std::pair<std::string_view, char>, 3> kPlain = {
      {{"content-type", '\x03'}, {"response-topic", '\x08'}, {"correlation-data", '\x09'}}};
  for (const auto& [plain, id] : kPlain) {
    if (name != plain) continue;
    out.push_back(id);
    codec::put_string(content, out);
  }
  if (name != "user-property" || key == nullptr || std::string_view(key).size() > kLongest) return;
  out.push_back('\x26');
  codec::put_string(key, out);
  codec::put_string(content, out);
}

/// Encodes JSON like [{"identifier": "content-type", "value": "..."}, ...] as PUBLISH properties.
std::string encoded_properties(const std::string& text) {
  const std::unique_ptr<json_t, Close> all(json_loads(text.c_str(), 0, nullptr));
  std::string properties;
  for (std::size_t i = 0; i < json_array_size(all.get()); ++i) {
    const json_t* const one = json_array_get(all.get(), i);
    const char* const name = json_string_value(json_object_get(one, "identifier"));
    if (name != nullptr) put_property(name, one, properties);
  }
  std::string out;
  codec::put_varint(static_cast<std::uint32_t>(properties.size()), out);
  return out + properties;
}

class SqliteReader {
 public:
  explicit SqliteReader(sqlite3* database) : database_(database) {}

  Database read() {
    each("SELECT store_id, expiry_time, topic, payload, qos, retain, properties FROM base_msgs",
         &SqliteReader::message);
    each("SELECT store_id FROM retains", &SqliteReader::retained);
    each(
        "SELECT client_id, username, session_expiry_time, session_expiry_interval, listener_port "
        "FROM clients",
        &SqliteReader::client);
    each(
        "SELECT client_id, topic, subscription_options, subscription_identifier "
        "FROM subscriptions",
        &SqliteReader::subscription);
    each(
        "SELECT client_id, store_id, direction, mid, qos, state, subscription_identifier "
        "FROM client_msgs ORDER BY rowid",
        &SqliteReader::queued);
    return std::move(made_);
  }

 private:
  /// Runs the query and passes each row to `take`, which returns false for an invalid row. Such
  /// rows are counted as skipped.
  void each(const char* query, bool (SqliteReader::*take)(const Rows&)) {
    Rows rows(database_, query);
    while (rows.next()) made_.skipped += (this->*take)(rows) ? 0 : 1;
    if (made_.damage.empty()) made_.damage = rows.damage();
  }

  bool message(const Rows& row) {
    const std::string& topic = made_.kept.emplace_back(row.text(2));
    const auto properties = mosquitto::read_properties(topic, encoded_properties(row.text(6)));
    const std::int64_t qos = row.number(4);
    if (qos < 0 || qos > 2 || !properties) return false;
    StoredMessage message;
    message.topic = topic;
    message.payload = made_.kept.emplace_back(row.text(3));
    message.properties = properties->forward;
    message.expires_s = row.number(1);
    message.qos = static_cast<codec::QoS>(qos);
    message.retain = row.number(5) != 0;
    made_.messages[static_cast<std::uint64_t>(row.number(0))] = std::move(message);
    return true;
  }

  bool retained(const Rows& row) {
    const auto key = static_cast<std::uint64_t>(row.number(0));
    if (!made_.messages.contains(key)) return false;
    made_.retained.push_back(key);
    return true;
  }

  bool client(const Rows& row) {
    StoredSession session;
    session.user = row.text(1);
    session.expires_at_s = row.number(2);
    session.expiry_s = static_cast<std::uint32_t>(row.number(3));  // kNeverExpires is stored as -1
    session.port = static_cast<std::uint16_t>(row.number(4));
    return made_.sessions.emplace(row.text(0), std::move(session)).second;
  }

  StoredSession* session_of(const Rows& row) {
    const auto found = made_.sessions.find(row.text(0));
    return found == made_.sessions.end() ? nullptr : &found->second;
  }

  bool subscription(const Rows& row) {
    StoredSession* const session = session_of(row);
    auto subscribe = mosquitto::read_subscription(row.text(1), static_cast<unsigned>(row.number(2)),
                                                  static_cast<std::uint32_t>(row.number(3)));
    if (session == nullptr || !subscribe) return false;
    session->subscriptions.push_back(std::move(*subscribe));
    return true;
  }

  bool queued(const Rows& row) {
    StoredSession* const session = session_of(row);
    QueuedMessage queued;
    queued.message = static_cast<std::uint64_t>(row.number(1));
    queued.packet_id = static_cast<std::uint16_t>(row.number(3));
    const std::int64_t qos = row.number(4);
    if (session == nullptr || qos < 0 || qos > 2 || !made_.messages.contains(queued.message)) {
      return false;
    }
    queued.qos = static_cast<codec::QoS>(qos);
    queued.progress = mosquitto::progress_of(static_cast<unsigned>(row.number(5)));
    queued.subscription_id = static_cast<std::uint32_t>(row.number(6));
    (row.number(2) == 0 ? session->incoming : session->queue).push_back(queued);
    return true;
  }

  sqlite3* const database_;
  Database made_;
};

}  // namespace

Result<mosquitto::Database> read_sqlite(const std::string& path) {
  sqlite3* opened = nullptr;
  const int code = sqlite3_open_v2(path.c_str(), &opened, SQLITE_OPEN_READONLY, nullptr);
  const SqliteHandle database(opened);
  if (code != SQLITE_OK) return Error{path + ": " + sqlite3_errstr(code)};
  Rows tables(opened, "SELECT count(*) FROM sqlite_master WHERE name IN ('base_msgs', 'clients')");
  if (!tables.next()) return Error{path + ": " + tables.damage()};
  if (tables.number(0) != 2) return Error{path + ": this is not a Mosquitto database"};
  return SqliteReader(opened).read();
}

}  // namespace skald::tools
