// A LevelDB Env for one database. It has its own background thread, retries short reads, and syncs
// directory entries.
//
// LevelDB's default Env shares one background thread among all databases of a process, mistakes a
// short read for the end of a file (LevelDB #1285), creates 0644 files, loses the error of a failed
// write, and does not sync names of new files. This Env avoids all that. A file that has failed
// stays failed. The first sync of a new file, and each rename, also sync the directory. It
// also keeps the MANIFEST short (manifest.h).
//
// With `discard_logs`, the write-ahead log is not written: the state on disk is the last flushed
// memtable (design.md section 6).
//
// Owned by one Database, and must outlive its leveldb::DB.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "config/base/result.h"
#include "kv/store/file_system.h"
#include "kv/store/open_files.h"

namespace leveldb {
class Env;
}

namespace skald::store {

struct DiskEnvOptions {
  bool discard_logs = false;
  /// For deterministic tests: background work waits for `settle`.
  bool hold_background = false;
  /// Called on the background thread after each flush and compaction, without LevelDB's lock.
  std::function<void()> after_job = [] {};
};

class DiskEnv {
 public:
  /// Tables are read through `open_files`, which must outlive it.
  DiskEnv(FileSystem& files, OpenFiles& open_files, DiskEnvOptions options);
  ~DiskEnv();
  DiskEnv(const DiskEnv&) = delete;
  DiskEnv& operator=(const DiskEnv&) = delete;

  leveldb::Env& env();

  /// Returns a failure that LevelDB was not told of: of a directory sync after a rename, or during
  /// a Compaction. Check this after leveldb::DB::Open, and after each write and flush.
  Status status() const;

  /// The number of the newest write-ahead log, which belongs to the present memtable.
  std::uint64_t newest_log() const;
  /// Waits briefly, and returns true if all older memtables are in tables. LevelDB shows that by
  /// removing their logs.
  bool await_flushes_before(std::uint64_t log);

  /// While a Hold exists, no background work begins. Create one before leveldb::DB::Open to keep
  /// the tables as they were found. Destroy it before anything waits for background work.
  class Hold {
   public:
    explicit Hold(DiskEnv& env);
    ~Hold();
    Hold(const Hold&) = delete;
    Hold& operator=(const Hold&) = delete;

   private:
    DiskEnv& env_;
  };
  /// A Release lets work run that `hold_background` or a recent start delays. Create one around any
  /// LevelDB call that waits for background work.
  class Release {
   public:
    explicit Release(DiskEnv& env);
    ~Release();
    Release(const Release&) = delete;
    Release& operator=(const Release&) = delete;

   private:
    DiskEnv& env_;
  };
  /// Create one around a manual compaction; see write_failure.h.
  class Compaction {
   public:
    explicit Compaction(DiskEnv& env);
    ~Compaction();
    Compaction(const Compaction&) = delete;
    Compaction& operator=(const Compaction&) = delete;

   private:
    DiskEnv& env_;
  };
  /// Runs all work that `hold_background` has delayed, and waits for it. Does nothing if that
  /// option is off.
  void settle();

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace skald::store
