// LevelDB's MANIFEST: a record log (record_log.h) of the changes to a database's set of tables.
//
// Each flush and compaction appends the first and last keys of its tables. LevelDB begins a new
// file only when it is opened, so the file would grow for as long as a node runs.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "kv/store/file_system.h"

namespace skald::store {

/// Returns a MANIFEST with the same state, but without its history. It ends at the same place in a
/// block, so the open database can go on appending to it. Absent if `manifest` cannot be parsed, or
/// in the rare case that no padding fits.
std::optional<std::string> compact_manifest(std::string_view manifest);

/// Removes the tables of a closed database that its MANIFEST does not name: the output of a
/// failed flush or compaction. LevelDB does so only after it has written a new MANIFEST, for which
/// they may leave no room. Returns true if it removed any. In doubt, it removes none.
bool remove_unfinished_tables(FileSystem& files, const std::string& database);

}  // namespace skald::store
