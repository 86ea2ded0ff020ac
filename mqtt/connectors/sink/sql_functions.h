// The functions that `select` may call (docs/guides/rules.md): Skald's own, and those of SQLite
// that both Debian 12 and 13 have, and that reach nothing outside the statement.
#pragma once

#include <string_view>

#include "mqtt/connectors/sink/value.h"

struct sqlite3;
struct sqlite3_value;

namespace skald::sink {

class ProtobufTypes;

/// This function is not listed, because it needs ProtobufTypes.
inline constexpr char kProtobufFunction[] = "protobuf";

/// Adds Skald's own functions to the connection, and returns SQLite's result code. `types` may be
/// null, or must outlive the connection.
int add_sql_functions(sqlite3* db, ProtobufTypes* types);
bool is_listed_function(std::string_view name);

/// The result is valid as long as `value` is. An infinite number becomes null.
Value value_of(sqlite3_value* value);

}  // namespace skald::sink
