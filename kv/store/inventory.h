// A file system that passes all calls on, and remembers what should be on the disk: each file, with
// the number of its bytes that are synced. So a scrub can check the files of open databases, and
// tell a lost end or a lost file from one that is being written or has just been removed.
//
// Owned by the data directory. Thread-safe.
#pragma once

#include <map>
#include <memory>
#include <mutex>

#include "kv/store/file_system.h"

namespace skald::store {

class Inventory final : public FileSystem {
 public:
  struct File {
    std::string path;
    std::uint64_t bytes = 0;  ///< synced
    std::shared_ptr<const void> identity{};
  };

  explicit Inventory(FileSystem& disk) : disk_(disk) {}

  /// Takes the present entries of a directory as synced.
  void add_existing(const std::string& directory);
  std::vector<File> files() const;
  /// False once the removal or replacement of the file has begun.
  bool has(const File& file) const;

  int create(const std::string& path) override;
  void close(int file) override;
  std::int64_t write(int file, std::string_view data) override;
  int sync(int file) override;
  int rename(const std::string& from, const std::string& to) override;
  int remove(const std::string& path) override;

  int open_read(const std::string& path) override { return disk_.open_read(path); }
  std::int64_t read_at(int file, std::uint64_t offset, std::span<char> into) override {
    return disk_.read_at(file, offset, into);
  }
  int sync_directory(const std::string& path) override { return disk_.sync_directory(path); }
  int make_directory(const std::string& path) override { return disk_.make_directory(path); }
  int remove_directory(const std::string& path) override { return disk_.remove_directory(path); }
  bool exists(const std::string& path) override { return disk_.exists(path); }
  std::int64_t size(const std::string& path) override { return disk_.size(path); }
  int list(const std::string& path, std::vector<std::string>& names) override {
    return disk_.list(path, names);
  }
  int lock(const std::string& path) override { return disk_.lock(path); }
  void count_temporary(std::int64_t bytes) override { disk_.count_temporary(bytes); }
  void count_backlog(std::int64_t bytes) override { disk_.count_backlog(bytes); }

 private:
  struct Sizes {
    std::int64_t written = 0;
    std::int64_t synced = 0;
  };

  std::shared_ptr<Sizes> forget(const std::string& path);

  FileSystem& disk_;
  mutable std::mutex mutex_;  // never held during a call of `disk_`
  std::map<std::string, std::shared_ptr<Sizes>> by_path_;
  std::map<int, std::shared_ptr<Sizes>> by_handle_;  // those that are open for writing
};

}  // namespace skald::store
