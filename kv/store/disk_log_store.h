// The log store on LevelDB (log_store.h holds the contract).
//
// Each group commit is one synced WriteBatch, which includes the commit's sequence number.
// Truncating a log only records its new start. The old entries are deleted a few at a time by later
// commits, which avoids huge batches. The progress of this deletion is stored, so that reads need
// not scan LevelDB's tombstones.
#pragma once

#include <functional>
#include <memory>

#include "kv/store/file_system.h"
#include "kv/store/log_store.h"
#include "kv/store/open_files.h"
#include "kv/store/open_mode.h"

namespace skald::store {

struct DiskLogOptions {
  /// The database's directory; the last-synced file lies beside it, with ".synced" appended.
  std::string path;
  bool must_exist = false;
  std::size_t write_buffer_bytes = 64 << 20;
  /// The ".synced" file is synced after this many commits, after one with a new term or vote, and
  /// when the log is idle.
  std::uint64_t note_every = 256;
  /// Each commit deletes up to this many truncated entries, plus twice as many as it appends.
  std::uint64_t deletes_per_commit = 512;
  OpenMode mode{};
  bool hold_background = false;
  std::size_t table_bytes = 32 << 20;
  std::size_t open_files_max = OpenFiles::kLeast;
  /// If set, a log that has lost its end opens all the same, and this is told of the loss. Only for
  /// a node without peers: one that has forgotten votes and acks must not give new ones.
  std::function<void(const Error&)> on_lost_end{};
};

Result<std::unique_ptr<LogStore>> open_disk_log(FileSystem& files, DiskLogOptions options);

}  // namespace skald::store
