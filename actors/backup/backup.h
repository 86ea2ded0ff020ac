// Copies the state of a running cluster into the format of kv/range/backup_file.h, for `skald ctl
// backup` and for scheduled backups.
//
// It blocks, so it needs a thread of its own.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "config/base/result.h"
#include "mqtt/operations/admin/operations/question.h"

namespace skald::actors {

struct BackupTask {
  /// Asks a node of the cluster, and waits for its answer.
  std::function<Result<admin::Answer>(admin::Question)> ask;
  /// Appends to the backup.
  std::function<Status(std::string_view)> write;
  std::function<bool()> is_interrupted;
  std::uint64_t megabytes_per_second = 0;
};

struct BackupMade {
  std::uint64_t ranges = 0;
  std::uint64_t bytes = 0;
};

Result<BackupMade> make_backup(const BackupTask& task);

}  // namespace skald::actors
