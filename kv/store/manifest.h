// LevelDB's MANIFEST: a record log (record_log.h) of the changes to a database's set of tables.
//
// Each flush and compaction appends the first and last keys of its tables. LevelDB begins a new
// file only when it is opened, so the file would grow for as long as a node runs.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "config/base/result.h"
#include "kv/store/file_system.h"
#include "kv/store/leveldb_coding.h"

namespace skald::store {

/// The state after those records of a MANIFEST that precede its first bad byte.
struct Manifest {
  struct Table {
    Version first;  ///< without its value
    Version last;
  };

  bool is_whole = false;
  std::map<std::uint64_t, Table> tables;  ///< those in use, by number
  std::set<std::uint64_t> named_tables;   ///< with the deleted ones
  std::uint64_t log = 0;                  ///< the oldest write-ahead log in use
};
Manifest read_manifest(std::string_view manifest);

/// The path of the file that CURRENT names. Fails unless it exists.
Result<std::string> current_manifest(FileSystem& files, const std::string& database);
/// The path of a table or a log; `suffix` has the dot.
std::string numbered_path(const std::string& database, std::uint64_t number,
                          std::string_view suffix);

/// Returns a MANIFEST with the same state, but without its history. It ends at the same place in a
/// block, so the open database can go on appending to it. Absent if `manifest` cannot be parsed, or
/// in the rare case that no padding fits.
std::optional<std::string> compact_manifest(std::string_view manifest);

/// Removes the tables of a closed database that its MANIFEST does not name: the output of a
/// failed flush or compaction. LevelDB does so only after it has written a new MANIFEST, for which
/// they may leave no room. Returns true if it removed any. In doubt, it removes none.
bool remove_unfinished_tables(FileSystem& files, const std::string& database);

}  // namespace skald::store
