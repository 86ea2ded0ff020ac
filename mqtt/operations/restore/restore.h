// Makes the data directory of a new cluster from a backup: `skald node --restore FILE`.
//
// It reaches files only through store::FileSystem.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "config/base/result.h"
#include "kv/store/files.h"
#include "mqtt/operations/admin/operations/record.h"
#include "mqtt/setup/file.h"

namespace skald::restore {

struct BackupContents {
  std::uint64_t sessions = 0;  ///< number of persistent sessions
  std::uint64_t retained = 0;  ///< number of retained messages
  std::uint64_t level = 0;
  std::uint64_t changed_ms = 0;  ///< the wall time of the newest command, since 1970
  SKALD_RECORD(sessions, retained, level, changed_ms)
};

/// Reads the whole file, and fails for all that restore_backup() would refuse in it.
Result<BackupContents> verify_backup(store::FileSystem& files, const std::string& file,
                                     const std::function<bool()>& is_interrupted = {});

/// The machine on which a backup is restored.
struct Machine {
  store::FileSystem& files;
  std::uint64_t wall_ms = 0;
  bool trusts_clock = false;              ///< `--trust-clock`
  std::function<std::uint64_t()> random;  ///< for the ids of the node, cluster and ranges
};

/// Validates the whole file before it writes anything. The directory must be empty or absent. The
/// node that then starts with it is the first of a new cluster, which others may join. If the
/// restore is interrupted, the next start empties the directory. The definitions of `own` replace
/// those of the backup. Sinks, bridges and a schedule that it lacks are paused, and named in
/// `notes`. The time since the backup counts as at a start.
Result<BackupContents> restore_backup(const Machine& machine, const std::string& file,
                                      const setup::File& own, std::vector<std::string>& notes);

}  // namespace skald::restore
