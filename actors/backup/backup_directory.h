// The files of one node's scheduled backups: DIRECTORY/NODE-20261224T020000Z.backup.
//
// The name has the time at which the backup began. Files with other names are never touched, so
// several nodes can share a directory.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "config/base/result.h"
#include "kv/store/file_system.h"
#include "mqtt/node/backup_schedule.h"

namespace skald::actors {

/// Times are in seconds since 1970.
class BackupDirectory {
 public:
  BackupDirectory(std::string directory, std::string node);

  /// Creates the directory if it is missing, and removes the unfinished files that a crash has
  /// left. Returns the times of the backups.
  Result<std::set<std::uint64_t>> open();
  std::string path_of(std::uint64_t time_s) const { return directory_ + "/" + name_of(time_s); }
  /// 0 if the file is gone.
  std::uint64_t size_of(std::uint64_t time_s);
  Status remove(std::uint64_t time_s);
  /// The notes are in the file .NODE-notes. Without that file they are empty.
  Result<node::BackupNotes> read_notes();
  Status write_notes(const node::BackupNotes& notes);

 private:
  std::string notes_path() const { return directory_ + "/." + prefix_ + "notes"; }
  std::string name_of(std::uint64_t time_s) const;

  store::PosixFileSystem files_;
  std::string directory_;
  std::string prefix_;
};

}  // namespace skald::actors
