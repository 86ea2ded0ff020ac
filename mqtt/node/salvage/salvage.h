// Makes a backup (kv/range/backup_file.h) of what can still be read in a damaged data directory
// (docs/internals/damage.md).
#pragma once

#include <functional>
#include <string>

#include "config/base/wall_time.h"
#include "kv/store/data_store.h"
#include "kv/store/file_system.h"
#include "mqtt/node/salvage/losses.h"

namespace skald::salvage {

struct Source {
  store::FileSystem& files;  ///< only read
  std::string path;
  WallTime clock{};  ///< from its file CLOCK
  std::uint64_t wall_ms = 0;
};

/// `scratch` must be empty, and gets a copy of all records. `write` gets the bytes of the backup.
/// Damage is no reason to fail.
Result<Losses> salvage(const Source& source, store::DataStore& scratch,
                       const std::function<Status(std::string_view)>& write);

}  // namespace skald::salvage
