// A wrapper around the real file system that injects faults, controlled by fail points. Only test
// builds have it.
//
// With FailPoint::power, unsynced bytes stay in this process. So kill -9 loses them, as a power
// failure loses the page cache. This is milder than a real power failure: file names are durable at
// once, and reading or closing a file writes it out.
#pragma once

#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "kv/store/file_system.h"

namespace skald::actors {

class FailingDisk : public store::FileSystem {
 public:
  int open_read(const std::string& path) override;
  int create(const std::string& path) override;
  void close(int file) override;
  std::int64_t read_at(int file, std::uint64_t offset, std::span<char> into) override;
  std::int64_t write(int file, std::string_view data) override;
  int sync(int file) override;
  int sync_directory(const std::string& path) override { return disk_.sync_directory(path); }
  int make_directory(const std::string& path) override { return disk_.make_directory(path); }
  int rename(const std::string& from, const std::string& to) override;
  int remove(const std::string& path) override { return disk_.remove(path); }
  int remove_directory(const std::string& path) override { return disk_.remove_directory(path); }
  bool exists(const std::string& path) override { return disk_.exists(path); }
  std::int64_t size(const std::string& path) override;
  int list(const std::string& path, std::vector<std::string>& names) override {
    return disk_.list(path, names);
  }
  int lock(const std::string& path) override { return disk_.lock(path); }

 private:
  struct Open {
    std::string path;
    std::string unsynced;
  };

  /// Passes the unsynced bytes to the kernel. Returns 0 or -errno.
  int write_out(int file, Open& open);
  int write_out(const std::string& path);

  store::PosixFileSystem disk_;
  std::mutex mutex_;  // guards all members below
  std::map<int, Open> written_;
  std::map<int, std::string> read_;
};

}  // namespace skald::actors
