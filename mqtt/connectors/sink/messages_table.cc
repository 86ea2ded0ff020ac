#include "mqtt/connectors/sink/messages_table.h"

#include <sqlite3.h>

#include "mqtt/connectors/sink/json.h"
#include "mqtt/connectors/sink/times.h"
#include "mqtt/protocol/codec/utf8.h"

namespace skald::sink {
namespace {

constexpr char kMessagesSchema[] =
    "CREATE TABLE messages (id TEXT, time TEXT, topic TEXT, client_id TEXT, username TEXT,"
    " qos INTEGER, retain INTEGER, properties TEXT, payload, payload_json TEXT)";
enum class TableColumn {
  id,
  time,
  topic,
  client_id,
  username,
  qos,
  retain,
  properties,
  payload,
  payload_json
};

struct MessagesTable : sqlite3_vtab {
  const Row** current = nullptr;
};
struct MessagesCursor : sqlite3_vtab_cursor {
  const Row* row = nullptr;        // null at the end
  std::optional<bool> has_json{};  // a statement often asks for `payload_json` several times
};

MessagesCursor& cursor_of(sqlite3_vtab_cursor* base) { return *static_cast<MessagesCursor*>(base); }

void give_column(MessagesCursor& cursor, sqlite3_context* result, TableColumn column) {
  const Row& row = *cursor.row;
  const auto text = [result](std::string_view bytes) {
    sqlite3_result_text64(result, bytes.empty() ? "" : bytes.data(), bytes.size(), SQLITE_TRANSIENT,
                          SQLITE_UTF8);
  };
  switch (column) {
    case TableColumn::id:
      return text(row.id);
    case TableColumn::time:
      return text(rfc3339_text(row.time_us()));
    case TableColumn::topic:
      return text(row.topic);
    case TableColumn::client_id:
      return text(row.client_id);
    case TableColumn::username:
      return text(row.user);
    case TableColumn::qos:
      return sqlite3_result_int(result, row.qos);
    case TableColumn::retain:
      return sqlite3_result_int(result, row.retain ? 1 : 0);
    case TableColumn::properties: {
      if (row.properties.empty()) return;
      std::string json;
      put_properties_json(json, row.properties);
      text(json);
      return sqlite3_result_subtype(result, kJsonSubtype);
    }
    case TableColumn::payload:
      // No BLOB equals a text, so `payload = 'ON'` would never hold for one.
      if (codec::is_mqtt_string(row.payload)) return text(row.payload);
      return sqlite3_result_blob64(result, row.payload.data(), row.payload.size(), SQLITE_STATIC);
    case TableColumn::payload_json:
      if (!cursor.has_json) cursor.has_json = is_jsonb(row.payload);
      if (!*cursor.has_json) return;
      text(row.payload);
      return sqlite3_result_subtype(result, kJsonSubtype);
  }
}

/// Without xCreate, the table exists under the name of its module.
constexpr sqlite3_module messages_module() {
  sqlite3_module module{};
  module.xConnect = [](sqlite3* db, void* current, int, const char* const*, sqlite3_vtab** made,
                       char**) {
    const int code = sqlite3_declare_vtab(db, kMessagesSchema);
    if (code == SQLITE_OK) *made = new MessagesTable{{}, static_cast<const Row**>(current)};
    return code;
  };
  module.xDisconnect = [](sqlite3_vtab* table) {
    delete static_cast<MessagesTable*>(table);
    return SQLITE_OK;
  };
  module.xBestIndex = [](sqlite3_vtab*, sqlite3_index_info* plan) {
    plan->estimatedCost = 1;
    plan->estimatedRows = 1;
    return SQLITE_OK;
  };
  module.xOpen = [](sqlite3_vtab*, sqlite3_vtab_cursor** made) {
    *made = new MessagesCursor{};
    return SQLITE_OK;
  };
  module.xClose = [](sqlite3_vtab_cursor* cursor) {
    delete &cursor_of(cursor);
    return SQLITE_OK;
  };
  module.xFilter = [](sqlite3_vtab_cursor* cursor, int, const char*, int, sqlite3_value**) {
    cursor_of(cursor).row = *static_cast<MessagesTable*>(cursor->pVtab)->current;
    cursor_of(cursor).has_json.reset();
    return SQLITE_OK;
  };
  module.xNext = [](sqlite3_vtab_cursor* cursor) {
    cursor_of(cursor).row = nullptr;
    return SQLITE_OK;
  };
  module.xEof = [](sqlite3_vtab_cursor* cursor) { return cursor_of(cursor).row ? 0 : 1; };
  module.xColumn = [](sqlite3_vtab_cursor* cursor, sqlite3_context* result, int column) {
    if (cursor_of(cursor).row != nullptr)
      give_column(cursor_of(cursor), result, static_cast<TableColumn>(column));
    return SQLITE_OK;
  };
  module.xRowid = [](sqlite3_vtab_cursor*, sqlite3_int64* id) {
    *id = 1;
    return SQLITE_OK;
  };
  return module;
}
constexpr sqlite3_module kMessagesModule = messages_module();

}  // namespace

int add_messages_table(sqlite3* db, const Row** current) {
  return sqlite3_create_module(db, kMessagesTable, &kMessagesModule, current);
}

}  // namespace skald::sink
