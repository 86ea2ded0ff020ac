// An interface to the file system calls that the storage engines make. It lets tests run the real
// LevelDB on a simulated failing disk.
//
// There are two implementations: PosixFileSystem here, FaultFileSystem (fault_file_system.h) in
// tests. Both promise only what POSIX does: reads and writes may be short; data is durable after
// `sync`; a name (create, rename, remove, make_directory) is durable after `sync_directory` of its
// directory. disk_env.h and files.h build everything else on that.
//
// Results are >= 0, or -errno. Thread-safe, except for calls on one file handle.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace skald::store {

class FileSystem {
 public:
  virtual ~FileSystem() = default;

  /// Opens an existing file for `read_at`.
  virtual int open_read(const std::string& path) = 0;
  /// Creates or truncates a file, for `write`; mode 0600.
  virtual int create(const std::string& path) = 0;
  virtual void close(int file) = 0;

  /// Number of bytes read. Fewer than requested does not mean the end of the file; 0 does.
  virtual std::int64_t read_at(int file, std::uint64_t offset, std::span<char> into) = 0;
  /// Appends to the file. Returns the number of bytes written, which may be fewer than given.
  virtual std::int64_t write(int file, std::string_view data) = 0;
  virtual int sync(int file) = 0;

  virtual int sync_directory(const std::string& path) = 0;
  /// Creates a directory with mode 0700. Returns -EEXIST if the name already exists.
  virtual int make_directory(const std::string& path) = 0;
  virtual int rename(const std::string& from, const std::string& to) = 0;
  virtual int remove(const std::string& path) = 0;
  virtual int remove_directory(const std::string& path) = 0;

  virtual bool exists(const std::string& path) = 0;
  virtual std::int64_t size(const std::string& path) = 0;
  /// Puts the names of the directory's entries into `names`, without their path. Omits "." and
  /// "..".
  virtual int list(const std::string& path, std::vector<std::string>& names) = 0;

  /// Takes a lock that excludes all others, in this process and elsewhere. Returns a handle, which
  /// `close` releases, or -EWOULDBLOCK.
  virtual int lock(const std::string& path) = 0;

  /// Reports a change in the bytes that running compactions have written, and not yet won back by
  /// removing their input.
  virtual void count_temporary(std::int64_t /*bytes*/) {}
  /// Reports a change in the bytes that due compactions must rewrite; see compaction_backlog.h.
  virtual void count_backlog(std::int64_t /*bytes*/) {}
};

/// The real file system. Has no state.
class PosixFileSystem : public FileSystem {
 public:
  int open_read(const std::string& path) override;
  int create(const std::string& path) override;
  void close(int file) override;
  std::int64_t read_at(int file, std::uint64_t offset, std::span<char> into) override;
  std::int64_t write(int file, std::string_view data) override;
  int sync(int file) override;
  int sync_directory(const std::string& path) override;
  int make_directory(const std::string& path) override;
  int rename(const std::string& from, const std::string& to) override;
  int remove(const std::string& path) override;
  int remove_directory(const std::string& path) override;
  bool exists(const std::string& path) override;
  std::int64_t size(const std::string& path) override;
  int list(const std::string& path, std::vector<std::string>& names) override;
  int lock(const std::string& path) override;
};

/// Bytes that may still be written under the directory; -errno if that cannot be known.
std::int64_t free_bytes(const std::string& path);

}  // namespace skald::store
