// json_set() and json_insert() with a limit on their paths. SQLite's own recurse for each level of
// a path, which may come from a payload, and so could overflow the stack.
#pragma once

struct sqlite3;

namespace skald::sink {

/// Replaces both functions in `db` by ones that check the paths, and then call the originals.
/// `flags` are those of sqlite3_create_function(), and so is the result.
int limit_json_edits(sqlite3* db, int flags);

}  // namespace skald::sink
