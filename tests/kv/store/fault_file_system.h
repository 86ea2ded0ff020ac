// An in-memory file system that injects errors and crashes. A crash may lose any data that POSIX
// does not guarantee to be durable.
//
// Synced data always survives a crash. The fate of unsynced data is chosen at random:
// * A file keeps none of it, all of it, a prefix of any length, or any subset of its 4 KiB pages.
//   Lost pages read as zeros.
// * A directory keeps none, all, a prefix or any subset of its unsynced changes.
// Data of a failed sync never becomes durable, even if a later sync succeeds.
//
// Mutating calls are counted, so that a test can inject a crash or failure at a given call. After a
// crash, every call fails until restart(). The seed determines all random choices.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>

#include "config/base/random.h"
#include "kv/store/file_system.h"

namespace skald::store {

class FaultFileSystem final : public FileSystem {
 public:
  explicit FaultFileSystem(std::uint64_t seed);

  std::uint64_t calls() const { return calls_; }
  void crash_at(std::uint64_t call) { crash_at_ = call; }
  void fail_at(std::uint64_t call, int code) { fail_at_ = {call, code}; }
  /// Makes one in `n` mutating calls fail with EIO or ENOSPC. 0 turns this off.
  void fail_one_in(std::uint64_t n) { fail_one_in_ = n; }
  void short_reads(bool on) { short_reads_ = on; }
  void space(std::optional<std::uint64_t> bytes) { space_ = bytes; }
  bool crashed() const { return crashed_; }
  void crash_now() { crashed_ = true; }
  /// Makes the file system usable again after a crash. Requires: no file is open.
  void restart();

  /// Called before a file is created, on the creating thread. It may block.
  std::function<void()> on_create;
  std::function<void(std::int64_t)> on_backlog = [](std::int64_t) {};
  void count_backlog(std::int64_t bytes) override { on_backlog(bytes); }

  std::size_t open_files() const {
    const std::lock_guard lock(mutex_);
    return open_.size();
  }

  // Functions for damaging files.
  std::vector<std::string> paths() const;
  std::string content(const std::string& path) const;
  void set_content(const std::string& path, std::string content);
  void lose(const std::string& path);
  /// Copies all files and directories to `other`. Requires: no file is open in either file system.
  void copy_to(FaultFileSystem& other) const;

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

 private:
  struct Node {
    bool directory = false;
    std::string content;
    std::size_t durable = 0;  // number of bytes that are synced
    // After a failed sync, bytes from this offset on never become durable.
    std::optional<std::size_t> doomed_at;
  };
  using NodePtr = std::shared_ptr<Node>;
  struct Change {
    std::string gone;  // the name removed, if any
    std::string name;  // the name added, if any
    NodePtr node;
  };
  struct OpenFile {
    NodePtr node;
    std::string locked;  // the locked path, if this handle is a lock
  };

  /// Runs at the start of each file system call, to inject faults. `changes` marks a mutating call,
  /// which is counted. Returns 0 if the call may proceed, or else the error to return.
  int enter(bool changes);
  int open_handle(OpenFile file);
  void change(const std::string& directory, Change c);
  static void apply(std::map<std::string, NodePtr>& names, const Change& c);
  void settle_content(Node& node);
  std::uint64_t used() const;

  mutable std::mutex mutex_;
  Random random_;
  std::uint64_t calls_ = 0;
  std::uint64_t crash_at_ = 0;
  std::pair<std::uint64_t, int> fail_at_ = {0, 0};
  std::uint64_t fail_one_in_ = 0;
  bool short_reads_ = false;
  std::optional<std::uint64_t> space_;
  bool crashed_ = false;
  bool dying_ = false;  // the crash happens during the current call

  std::map<std::string, NodePtr> names_;
  std::map<std::string, NodePtr> durable_names_;
  std::map<std::string, std::vector<Change>> pending_;  // unsynced changes of each directory
  std::map<int, OpenFile> open_;
  std::set<std::string> locks_;
  int next_handle_ = 3;
};

}  // namespace skald::store
