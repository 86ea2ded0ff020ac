// The SQLite table `messages`, whose one row is the message that `select` runs for.
//
// It is a virtual table, so that only the columns that a statement uses are computed.
#pragma once

#include "mqtt/connectors/sink/message.h"

struct sqlite3;

namespace skald::sink {

inline constexpr char kMessagesTable[] = "messages";
/// The subtype by which SQLite marks a text as JSON.
inline constexpr unsigned kJsonSubtype = 'J';

/// Adds the table to the connection, and returns SQLite's result code. The table shows
/// `**current`, and is empty while `*current` is null. `current` must outlive the connection.
int add_messages_table(sqlite3* db, const Row** current);

}  // namespace skald::sink
