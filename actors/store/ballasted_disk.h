// The file system of a node's data directory, with its ballast: the file BALLAST, which holds a
// part of the reserve against other programs.
//
// When the disk is too full for a call, the ballast shrinks and the call is repeated. So the
// databases see no failure while ballast is left. kv/host/disk_room.h decides its size.
//
// Owned by the node. Thread-safe, except that only one thread calls begin() and look().
#pragma once

#include <atomic>
#include <mutex>
#include <string>
#include <vector>

#include "actors/store/node_files.h"
#include "kv/host/disk_room.h"

namespace skald::actors {

class BallastedDisk final : public NodeFiles {
 public:
  /// Call it before the directory is opened. Changes nothing on disk.
  void begin(std::string directory, std::uint64_t reserve_bytes);
  /// Measures the disk, and resizes the ballast. Call it five times a second while the stores are
  /// open.
  void look();

  /// Measures the bytes that the node may still write, with the ballast and the temporary files of
  /// running compactions. Both are parts of the reserve. Returns -errno if that cannot be known, as
  /// without a data directory.
  std::int64_t free_bytes();
  /// The last measurement, corrected by the node's own writes since. Makes no system call.
  host::DiskRoom room() const;

  int create(const std::string& path) override;
  std::int64_t write(int file, std::string_view data) override;
  int sync(int file) override;
  int make_directory(const std::string& path) override;
  int rename(const std::string& from, const std::string& to) override;
  int remove(const std::string& path) override;
  void count_temporary(std::int64_t bytes) override { temporary_ += bytes; }
  void count_backlog(std::int64_t bytes) override { backlog_ += bytes; }

 private:
  template <class Call>
  auto with_room(std::uint64_t bytes, Call call);
  bool give_up(std::uint64_t bytes);
  void resize(std::uint64_t bytes);
  void measure_ballast();
  void measure_used();

  std::string directory_;
  std::string path_;  // of the ballast
  std::uint64_t reserve_ = 0;
  std::mutex mutex_;  // held while the ballast is measured or resized; guards the next two
  std::uint64_t resize_after_us_ = 0;
  bool is_in_use_ = false;  // a part was given up, and the disk has been full ever since
  std::atomic<std::uint64_t> ballast_{0};
  std::atomic<std::int64_t> free_{static_cast<std::int64_t>(host::DiskRoom{}.free)};
  std::atomic<std::int64_t> temporary_{0};  // not included in free_
  std::atomic<std::int64_t> backlog_{0};
  std::atomic<std::uint64_t> used_{0};
  std::atomic<std::uint64_t> changed_{0};  // bytes written or removed since used_ was measured
};

}  // namespace skald::actors
