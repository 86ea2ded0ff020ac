#include "mqtt/connectors/sink/sql_functions.h"

#include <sqlite3.h>

#include <algorithm>
#include <bit>
#include <cmath>

#include "config/base/text.h"
#include "mqtt/access/auth/base64.h"
#include "mqtt/connectors/sink/cbor_json.h"
#include "mqtt/connectors/sink/json.h"
#include "mqtt/connectors/sink/json_edits.h"
#include "mqtt/connectors/sink/messages_table.h"
#include "mqtt/connectors/sink/protobuf_json.h"
#include "mqtt/connectors/sink/sparkplug_json.h"
#include "mqtt/connectors/sink/times.h"
#include "mqtt/protocol/topic/topic.h"

namespace skald::sink {
namespace {

/// Keep docs/guides/rules.md in step with them.
constexpr std::string_view kSqliteFunctions =
    "-> ->> abs char coalesce format glob hex ifnull iif instr length like lower ltrim max min "
    "nullif printf replace round rtrim sign substr substring trim typeof unicode upper "
    "acos asin atan atan2 ceil cos degrees exp floor ln log10 log2 mod pi pow radians sin sqrt tan "
    "trunc date datetime julianday strftime time unixepoch "
    "json json_array json_array_length json_extract json_group_array json_group_object json_insert "
    "json_object json_patch json_quote json_remove json_replace json_set json_type json_valid "
    "avg count group_concat sum total first_value lag last_value lead row_number";

void give_text(sqlite3_context* result, std::string_view text) {
  sqlite3_result_text64(result, text.empty() ? "" : text.data(), text.size(), SQLITE_TRANSIENT,
                        SQLITE_UTF8);
}

void give_blob(sqlite3_context* result, const std::optional<std::string>& bytes) {
  if (bytes) sqlite3_result_blob64(result, bytes->data(), bytes->size(), SQLITE_TRANSIENT);
}

void give_json(sqlite3_context* result, const Result<std::string>& json) {
  if (!json) return sqlite3_result_error(result, json.error().message.c_str(), -1);
  give_text(result, *json);
  sqlite3_result_subtype(result, kJsonSubtype);
}

std::string_view bytes_of(sqlite3_value* value) {
  const auto* const data = static_cast<const char*>(sqlite3_value_blob(value));
  return {data, data == nullptr ? 0 : static_cast<std::size_t>(sqlite3_value_bytes(value))};
}

// Each function leaves its result NULL unless it gives one. No argument is NULL.

void sql_topic_level(sqlite3_context* result, sqlite3_value** arguments) {
  std::string_view rest = bytes_of(arguments[0]);
  std::int64_t wanted = sqlite3_value_int64(arguments[1]);
  if (wanted < 0) wanted += std::ranges::count(rest, '/') + 2;
  for (bool more = true; more && wanted > 0; --wanted) {
    const std::string_view level = topic::next_level(rest, more);
    if (wanted == 1) give_text(result, level);
  }
}

void sql_number(sqlite3_context* result, sqlite3_value** arguments) {
  const Value value = value_of(arguments[0]);
  const std::optional<double> number =
      value.is_number() ? value.number() : read_number(value.bytes);
  if (number) sqlite3_result_double(result, *number);
}

void sql_number_at(sqlite3_context* result, sqlite3_value** arguments) {
  constexpr std::pair<std::string_view, unsigned> kTypes[] = {
      {"int8", 1},  {"uint8", 1},  {"int16", 2}, {"uint16", 2},  {"int24", 3},  {"uint24", 3},
      {"int32", 4}, {"uint32", 4}, {"int64", 8}, {"float32", 4}, {"float64", 8}};
  std::string_view type = bytes_of(arguments[2]);
  const bool is_little = type.ends_with("le"), has_order = is_little || type.ends_with("be");
  if (has_order) type.remove_suffix(2);
  const auto* const known =
      std::ranges::find_if(kTypes, [type](auto& one) { return one.first == type; });
  if (known == std::end(kTypes) || has_order != (known->second > 1)) {
    return sqlite3_result_error(
        result, "number_at() needs a type such as 'uint8', 'int16be' or 'float32le'", -1);
  }
  const std::string_view bytes = bytes_of(arguments[0]);
  const auto offset = static_cast<std::uint64_t>(sqlite3_value_int64(arguments[1]));
  const unsigned size = known->second, unused = 64 - 8 * size;
  if (offset > bytes.size() || bytes.size() - offset < size) return;
  std::uint64_t bits = 0;
  for (unsigned i = 0; i < size; ++i)
    bits = bits << 8 | static_cast<unsigned char>(bytes[offset + (is_little ? size - 1 - i : i)]);
  if (type[0] == 'u') return sqlite3_result_int64(result, static_cast<std::int64_t>(bits));
  if (type[0] == 'i')
    return sqlite3_result_int64(result, static_cast<std::int64_t>(bits << unused) >> unused);
  // By way of its text, so that the float 21.3 does not become 21.299999237060547.
  const std::optional<double> number =
      read_number(size == 4 ? shortest_text(std::bit_cast<float>(static_cast<std::uint32_t>(bits)))
                            : shortest_text(std::bit_cast<double>(bits)));
  if (number) sqlite3_result_double(result, *number);
}

void sql_base64(sqlite3_context* result, sqlite3_value** arguments) {
  give_text(result, auth::base64(bytes_of(arguments[0]), true));
}

void sql_from_base64(sqlite3_context* result, sqlite3_value** arguments) {
  give_blob(result, auth::from_base64(bytes_of(arguments[0])));
}

void sql_from_hex(sqlite3_context* result, sqlite3_value** arguments) {
  give_blob(result, from_hex(bytes_of(arguments[0])));
}

void sql_unix_ms(sqlite3_context* result, sqlite3_value** arguments) {
  if (const auto time_us = read_time_us(value_of(arguments[0])))
    sqlite3_result_int64(result, static_cast<std::int64_t>(*time_us / 1000));
}

void sql_sparkplug(sqlite3_context* result, sqlite3_value** arguments) {
  give_json(result, sparkplug_json(bytes_of(arguments[0])));
}

void sql_cbor(sqlite3_context* result, sqlite3_value** arguments) {
  give_json(result, cbor_json(bytes_of(arguments[0])));
}

struct OwnFunction {
  const char* name;
  int arguments;
  void (*run)(sqlite3_context*, sqlite3_value**);
};
constexpr OwnFunction kOwnFunctions[] = {{"topic_level", 2, sql_topic_level},
                                         {"number", 1, sql_number},
                                         {"number_at", 3, sql_number_at},
                                         {"base64", 1, sql_base64},
                                         {"from_base64", 1, sql_from_base64},
                                         {"from_hex", 1, sql_from_hex},
                                         {"unix_ms", 1, sql_unix_ms},
                                         {"sparkplug", 1, sql_sparkplug},
                                         {"cbor", 1, sql_cbor}};

bool has_null(int count, sqlite3_value** arguments) {
  return std::any_of(arguments, arguments + count,
                     [](sqlite3_value* one) { return sqlite3_value_type(one) == SQLITE_NULL; });
}

void call_own_function(sqlite3_context* result, int count, sqlite3_value** arguments) {
  if (!has_null(count, arguments))
    static_cast<const OwnFunction*>(sqlite3_user_data(result))->run(result, arguments);
}

void call_protobuf(sqlite3_context* result, int count, sqlite3_value** arguments) {
  auto* const types = static_cast<ProtobufTypes*>(sqlite3_user_data(result));
  if (types != nullptr && !has_null(count, arguments))
    give_json(result, types->json(bytes_of(arguments[0]), bytes_of(arguments[1])));
}

}  // namespace

int add_sql_functions(sqlite3* db, ProtobufTypes* types) {
  // SQLITE_RESULT_SUBTYPE. SQLite 3.40 lacks and ignores it, but the program may run with a newer
  // library than it was built with, and that one insists on it.
  constexpr int kResultSubtype = 0x1000000;
  constexpr int kFlags = SQLITE_UTF8 | SQLITE_DETERMINISTIC | kResultSubtype;
  for (const OwnFunction& one : kOwnFunctions) {
    const int code =
        sqlite3_create_function(db, one.name, one.arguments, kFlags, const_cast<OwnFunction*>(&one),
                                call_own_function, nullptr, nullptr);
    if (code != SQLITE_OK) return code;
  }
  if (const int code = limit_json_edits(db, kFlags | SQLITE_SUBTYPE); code != SQLITE_OK)
    return code;
  return sqlite3_create_function(db, kProtobufFunction, 2, kFlags, types, call_protobuf, nullptr,
                                 nullptr);
}

bool is_listed_function(std::string_view name) {
  const std::string lower = lower_case(name);
  return std::ranges::count(words_of(kSqliteFunctions), lower) > 0 ||
         std::ranges::count(kOwnFunctions, lower, &OwnFunction::name) > 0;
}

Value value_of(sqlite3_value* value) {
  switch (sqlite3_value_type(value)) {
    case SQLITE_INTEGER:
      return {.kind = Value::Kind::integer, .integer = sqlite3_value_int64(value)};
    case SQLITE_FLOAT: {
      const double real = sqlite3_value_double(value);
      return std::isfinite(real) ? Value{.kind = Value::Kind::real, .real = real} : Value{};
    }
    case SQLITE_TEXT: {
      const bool is_json = sqlite3_value_subtype(value) == kJsonSubtype;
      const auto* const data = reinterpret_cast<const char*>(sqlite3_value_text(value));
      const std::string_view text(data, data == nullptr ? 0 : sqlite3_value_bytes(value));
      return {is_json && is_jsonb(text) ? Value::Kind::json : Value::Kind::text, text};
    }
    case SQLITE_BLOB:
      return {Value::Kind::blob, bytes_of(value)};
    default:
      return {};
  }
}

}  // namespace skald::sink
