// The data engine on LevelDB without a write-ahead log (engine.h holds the contract). Writes pass
// through a WriteCache, and large values then go into blob files (blobs.h).
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "kv/store/engine.h"
#include "kv/store/file_system.h"
#include "kv/store/open_files.h"
#include "kv/store/open_mode.h"

namespace skald::store {

struct DiskEngineOptions {
  std::string path;
  bool must_exist = false;
  std::size_t write_buffer_bytes = 32 << 20;
  std::size_t cache_bytes = 4 << 20;
  OpenMode mode{};
  bool hold_background = false;
  std::size_t table_bytes = 16 << 20;
  std::size_t open_files_max = OpenFiles::kLeast;
  /// Values of this size go into a blob file, if one write-back has `blob_file_bytes` of them.
  /// Fewer cost LevelDB little, and would make many small files.
  std::size_t blob_value_bytes = 1024;
  std::size_t blob_file_bytes = 256 << 10;
  /// Keeps the addresses of all blobs in memory (blob_index.h), which speeds up get_each().
  bool indexes_blobs = false;
  /// Called on any thread before a blob file is made; a failure prevents that.
  std::function<Status()> before_blob = [] { return Status(); };
};

Result<std::unique_ptr<Engine>> open_disk_engine(FileSystem& files, const DiskEngineOptions& o);

}  // namespace skald::store
