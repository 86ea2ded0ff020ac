// Reads the SQLite database in which Mosquitto 2.1 keeps its state with the plug-in persist-sqlite.
#pragma once

#include <string>
#include <string_view>

#include "config/base/result.h"
#include "mqtt/connectors/mosquitto/db_file.h"

namespace skald::tools {

/// The first bytes of every SQLite database.
inline constexpr std::string_view kSqliteMagic("SQLite format 3\0", 16);

/// Reads the database. If the file is damaged, returns the readable part and sets Database::damage.
/// Fails if the file has none of Mosquitto's tables.
Result<mosquitto::Database> read_sqlite(const std::string& path);

}  // namespace skald::tools
