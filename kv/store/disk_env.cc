#include "kv/store/disk_env.h"

#include <leveldb/env.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <cstring>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>

#include "config/base/assert.h"
#include "kv/store/files.h"
#include "kv/store/manifest.h"
#include "kv/store/write_failure.h"

namespace skald::store {
namespace {

using LStatus = leveldb::Status;

constexpr std::size_t kWriteBuffer = 64 * 1024;
/// A MANIFEST is compacted whenever it has doubled, from this size on.
constexpr std::uint64_t kLeastManifestBytes = 256 << 10;
/// The longest time for which `hold_background` delays a job. Without a limit, a write that waits
/// for a compaction would block for ever.
constexpr auto kLongestHold = std::chrono::milliseconds(50);
/// A data store is read from end to end when it opens, and a compaction would compete with that.
constexpr auto kReadAtStart = std::chrono::seconds(2);

LStatus to_status(const std::string& path, std::int64_t code) {
  if (code >= 0) return LStatus::OK();
  const char* reason = std::strerror(static_cast<int>(-code));
  return code == -ENOENT ? LStatus::NotFound(path, reason) : LStatus::IOError(path, reason);
}

/// For a file that must exist. LevelDB would pass a missing table on as a key that was not found.
LStatus to_read_status(const std::string& path, std::int64_t code) {
  return means_damage(code) ? LStatus::Corruption(read_error(path, code).message)
                            : to_status(path, code);
}

/// The bytes that this thread's background job has written, less those that it has removed. Empty
/// outside of such a job.
thread_local std::optional<std::int64_t> job_bytes;

void count_for_job(FileSystem& files, std::int64_t bytes) {
  if (!job_bytes) return;
  bytes = std::max(bytes, -*job_bytes);
  *job_bytes += bytes;
  files.count_temporary(bytes);
}

class SequentialDiskFile final : public leveldb::SequentialFile {
 public:
  SequentialDiskFile(FileSystem& files, int file, std::string path)
      : files_(files), file_(file), path_(std::move(path)) {}
  ~SequentialDiskFile() override { files_.close(file_); }

  LStatus Read(std::size_t n, leveldb::Slice* result, char* scratch) override {
    const std::int64_t got = read_fully(files_, file_, offset_, {scratch, n});
    if (got < 0) return to_read_status(path_, got);
    offset_ += static_cast<std::uint64_t>(got);
    *result = leveldb::Slice(scratch, static_cast<std::size_t>(got));
    return LStatus::OK();
  }
  LStatus Skip(std::uint64_t n) override {
    offset_ += n;
    return LStatus::OK();
  }

 private:
  FileSystem& files_;
  const int file_;
  const std::string path_;
  std::uint64_t offset_ = 0;
};

/// It holds no file descriptor. LevelDB removes a table only after its last reader has ended.
class RandomAccessDiskFile final : public leveldb::RandomAccessFile {
 public:
  RandomAccessDiskFile(OpenFiles& files, std::string path,
                       std::shared_ptr<const WriteFailure::Tail> tail)
      : files_(files), path_(std::move(path)), tail_(std::move(tail)) {}
  ~RandomAccessDiskFile() override { files_.close(path_); }

  LStatus Read(std::uint64_t offset, std::size_t n, leveldb::Slice* result,
               char* scratch) const override {
    const std::size_t on_disk =
        tail_ ? std::min<std::uint64_t>(n, tail_->offset - std::min(offset, tail_->offset)) : n;
    const std::int64_t got = on_disk == 0 ? 0 : files_.read(path_, offset, {scratch, on_disk});
    if (got < 0) return to_read_status(path_, got);
    auto size = static_cast<std::size_t>(got);
    if (tail_ && offset + size - tail_->offset < tail_->bytes.size())
      size += tail_->bytes.copy(scratch + size, n - size, offset + size - tail_->offset);
    *result = leveldb::Slice(scratch, size);
    return LStatus::OK();
  }

 private:
  OpenFiles& files_;
  const std::string path_;
  const std::shared_ptr<const WriteFailure::Tail> tail_;
};

/// Invariant: after a failure, nothing more is written. Every call reports that failure, unless it
/// is hidden.
class WritableDiskFile final : public leveldb::WritableFile {
 public:
  WritableDiskFile(FileSystem& files, WriteFailure& failure, std::string path)
      : files_(files), failure_(failure), path_(std::move(path)) {
    attempt([this] { return file_ = files_.create(path_); });
    if (path_.substr(path_.rfind('/') + 1).starts_with("MANIFEST-"))
      compact_at_ = kLeastManifestBytes;
  }
  ~WritableDiskFile() override { close(); }

  const LStatus& status() const { return status_; }
  LStatus Append(const leveldb::Slice& data) override {
    if (!status_.ok()) return status_;
    buffer_.append(data.data(), data.size());
    return buffer_.size() < kWriteBuffer ? status_ : Flush();
  }
  LStatus Flush() override {
    if (!status_.ok() || buffer_.empty()) return status_;
    if (attempt([this] { return write_fully(files_, file_, buffer_); })) {
      size_ += buffer_.size();
      count_for_job(files_, std::ssize(buffer_));
    } else if (status_.ok()) {
      failure_.keep(path_, size_, buffer_);
    }
    buffer_.clear();
    return status_;
  }
  LStatus Sync() override {
    if (!Flush().ok()) return status_;
    if (!name_durable_)
      name_durable_ = attempt([this] { return files_.sync_directory(directory_of(path_)); });
    if (status_.ok() && attempt([this] { return files_.sync(file_); }) && size_ >= compact_at_)
      compact();
    return status_;
  }
  LStatus Close() override {
    close();
    return status_;
  }

 private:
  /// Makes a call that changes the disk, unless the Env has failed. Returns true if it succeeded.
  template <class Call>
  bool attempt(Call call) {
    LStatus result = failure_.status();
    if (result.ok()) result = to_status(path_, call());
    if (!result.ok() && !failure_.hide(result)) status_ = result;
    return result.ok();
  }
  /// Replaces this synced MANIFEST by a shorter one. Either may survive a crash until the next
  /// Sync(). Without room for the copy, that Sync() tries again.
  void compact() {
    const Result<std::string> all = read_file(files_, path_);
    const auto shorter = all && all->size() == size_ ? compact_manifest(*all) : std::nullopt;
    if (!shorter) return;
    const std::string copy = directory_of(path_) + "/000000.dbtmp";  // LevelDB deletes a leftover
    int file = files_.create(copy);
    if (file < 0) return;
    if (write_fully(files_, file, *shorter) == 0 && files_.sync(file) == 0 &&
        attempt([&] { return files_.rename(copy, path_); })) {
      std::swap(file, file_);
      name_durable_ = false;
      size_ = shorter->size();
      compact_at_ = std::max(2 * size_, kLeastManifestBytes);
    }
    files_.close(file);
  }
  void close() {
    static_cast<void>(Flush());
    if (file_ >= 0) files_.close(std::exchange(file_, -1));
  }

  FileSystem& files_;
  WriteFailure& failure_;
  const std::string path_;
  int file_ = -1;
  std::uint64_t size_ = 0;                 // on disk
  std::uint64_t compact_at_ = UINT64_MAX;  // lower only for a MANIFEST
  std::string buffer_;
  LStatus status_;
  bool name_durable_ = false;
};

class DiscardedFile final : public leveldb::WritableFile {
 public:
  LStatus Append(const leveldb::Slice&) override { return LStatus::OK(); }
  LStatus Flush() override { return LStatus::OK(); }
  LStatus Sync() override { return LStatus::OK(); }
  LStatus Close() override { return LStatus::OK(); }
};

class HeldLock final : public leveldb::FileLock {
 public:
  explicit HeldLock(int file) : file(file) {}
  const int file;
};

/// The write-ahead logs that LevelDB has created and not removed, be they discarded or not.
class LiveLogs {
 public:
  void add(const std::string& path) {
    const std::lock_guard lock(mutex_);
    names_[++newest_] = name_of(path);
  }
  void remove(const std::string& path) {
    const std::lock_guard lock(mutex_);
    std::erase_if(names_, [name = name_of(path)](const auto& one) { return one.second == name; });
    removed_.notify_all();
  }
  void add_missing(std::vector<std::string>& names) {
    const std::lock_guard lock(mutex_);
    for (const auto& [number, name] : names_) {
      if (std::ranges::count(names, name) == 0) names.push_back(name);
    }
  }
  std::uint64_t newest() {
    const std::lock_guard lock(mutex_);
    return newest_;
  }
  bool await_none_before(std::uint64_t number) {
    std::unique_lock lock(mutex_);
    return removed_.wait_for(lock, kLongestHold,
                             [&] { return names_.lower_bound(number) == names_.begin(); });
  }

 private:
  static std::string name_of(const std::string& path) { return path.substr(path.rfind('/') + 1); }

  std::mutex mutex_;
  std::condition_variable removed_;
  std::map<std::uint64_t, std::string> names_;
  std::uint64_t newest_ = 0;
};

/// Runs jobs in order on one thread. If `held` is set (in tests), each job waits until a
/// DiskEnv::Release exists or kLongestHold has passed. For the first `delay`, jobs wait likewise.
class BackgroundThread {
 public:
  BackgroundThread(bool held, std::chrono::seconds delay)
      : held_(held),
        begins_(std::chrono::steady_clock::now() + delay),
        thread_([this] { run(); }) {}
  ~BackgroundThread() {
    {
      const std::lock_guard lock(mutex_);
      stopping_ = true;
    }
    changed_.notify_all();
    thread_.join();
  }

  void schedule(std::function<void()> job) {
    {
      const std::lock_guard lock(mutex_);
      jobs_.push_back(std::move(job));
    }
    changed_.notify_all();
  }
  void release(int by) {
    {
      const std::lock_guard lock(mutex_);
      released_ += by;
    }
    changed_.notify_all();
  }
  /// Adds `by` to the hold count. No new job starts while the count is positive, but a running job
  /// continues.
  void hold(int by) {
    {
      const std::lock_guard lock(mutex_);
      holds_ += by;
    }
    changed_.notify_all();
  }
  void settle() {
    if (!held_) return;
    std::unique_lock lock(mutex_);
    ++released_;
    changed_.notify_all();
    changed_.wait(lock, [this] { return jobs_.empty() && !running_; });
    --released_;
  }

 private:
  void run() {
    std::unique_lock lock(mutex_);
    for (;;) {
      changed_.wait(lock, [this] { return stopping_ || !jobs_.empty(); });
      if (jobs_.empty()) return;
      changed_.wait(lock, [this] { return holds_ == 0; });
      changed_.wait_until(lock, held_ ? std::chrono::steady_clock::now() + kLongestHold : begins_,
                          [this] { return stopping_ || released_ > 0; });
      const std::function<void()> job = std::move(jobs_.front());
      jobs_.pop_front();
      running_ = true;
      lock.unlock();
      job();
      lock.lock();
      running_ = false;
      changed_.notify_all();
    }
  }

  const bool held_;
  const std::chrono::steady_clock::time_point begins_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<std::function<void()>> jobs_;
  int released_ = 0;
  int holds_ = 0;
  bool running_ = false;
  bool stopping_ = false;
  std::thread thread_;
};

}  // namespace

/// The Env that LevelDB calls. It accesses files through FileSystem, and uses LevelDB's default Env
/// only for time and sleep.
class DiskEnv::Impl final : public leveldb::EnvWrapper {
 public:
  Impl(FileSystem& files, OpenFiles& open_files, DiskEnvOptions options)
      : EnvWrapper(leveldb::Env::Default()),
        background(options.hold_background,
                   options.discard_logs ? kReadAtStart : std::chrono::seconds(0)),
        files_(files),
        open_files_(open_files),
        discard_logs_(options.discard_logs),
        after_job_(options.after_job) {}

  LStatus NewSequentialFile(const std::string& path, leveldb::SequentialFile** result) override {
    *result = nullptr;
    const int file = files_.open_read(path);
    if (file >= 0) *result = new SequentialDiskFile(files_, file, path);
    return to_status(path, file);
  }
  LStatus NewRandomAccessFile(const std::string& path,
                              leveldb::RandomAccessFile** result) override {
    *result = nullptr;
    auto tail = failure.tail_of(path);
    const std::int64_t opened = open_files_.read(path, 0, {});
    if (opened < 0 && (!tail || tail->offset > 0)) return to_read_status(path, opened);
    *result = new RandomAccessDiskFile(open_files_, path, std::move(tail));
    return LStatus::OK();
  }
  LStatus NewWritableFile(const std::string& path, leveldb::WritableFile** result) override {
    *result = nullptr;
    if (path.ends_with(".log")) logs.add(path);
    if (discard_logs_ && path.ends_with(".log")) {
      *result = new DiscardedFile;
      return LStatus::OK();
    }
    auto file = std::make_unique<WritableDiskFile>(files_, failure, path);
    if (!file->status().ok()) return file->status();
    *result = file.release();
    return LStatus::OK();
  }
  LStatus NewAppendableFile(const std::string& path, leveldb::WritableFile** result) override {
    // Not supported, and not needed with reuse_logs off. Appending to a log after a torn record
    // loses data (LevelDB #1287).
    *result = nullptr;
    return LStatus::NotSupported(path, "append");
  }
  bool FileExists(const std::string& path) override { return files_.exists(path); }
  LStatus GetChildren(const std::string& path, std::vector<std::string>* names) override {
    const int listed = files_.list(path, *names);
    logs.add_missing(*names);
    return to_status(path, listed);
  }
  LStatus RemoveFile(const std::string& path) override {
    if (const LStatus broken = failure.status(); !broken.ok()) return broken;
    logs.remove(path);
    if (discard_logs_ && path.ends_with(".log") && !files_.exists(path)) return LStatus::OK();
    const std::int64_t bytes = job_bytes ? files_.size(path) : 0;
    const int removed = files_.remove(path);
    if (removed == 0 && bytes > 0) count_for_job(files_, -bytes);
    return to_status(path, removed);
  }
  LStatus CreateDir(const std::string& path) override {
    const int made = files_.make_directory(path);
    return to_status(path, made == -EEXIST ? 0 : made);
  }
  LStatus RemoveDir(const std::string& path) override {
    return to_status(path, files_.remove_directory(path));
  }
  LStatus GetFileSize(const std::string& path, std::uint64_t* size) override {
    const std::int64_t n = files_.size(path);
    *size = n < 0 ? 0 : static_cast<std::uint64_t>(n);
    return to_status(path, n);
  }
  LStatus RenameFile(const std::string& from, const std::string& to) override {
    if (const LStatus broken = failure.status(); !broken.ok()) return broken;
    const int renamed = files_.rename(from, to);
    if (renamed < 0) return to_status(to, renamed);
    // If the directory sync fails, still report the rename as successful, and fail later operations
    // instead. If we returned an error, LevelDB would assume that CURRENT was not replaced. It
    // would then delete the new MANIFEST, which CURRENT already points to.
    const int synced = files_.sync_directory(directory_of(to));
    if (synced < 0) failure.set(to_status(to, synced));
    return LStatus::OK();
  }
  LStatus LockFile(const std::string& path, leveldb::FileLock** lock) override {
    *lock = nullptr;
    const int file = files_.lock(path);
    if (file >= 0) *lock = new HeldLock(file);
    if (file == -EWOULDBLOCK) {
      return LStatus::IOError(path, "is in use by another process or an earlier start of this one");
    }
    return to_status(path, file);
  }
  LStatus UnlockFile(leveldb::FileLock* lock) override {
    const std::unique_ptr<HeldLock> held(static_cast<HeldLock*>(lock));
    files_.close(held->file);
    return LStatus::OK();
  }
  void Schedule(void (*function)(void*), void* argument) override {
    background.schedule([&files = files_, after_job = after_job_, function, argument] {
      job_bytes = 0;
      function(argument);
      files.count_temporary(-*std::exchange(job_bytes, std::nullopt));
      after_job();
    });
  }
  LStatus NewLogger(const std::string& path, leveldb::Logger** result) override {
    *result = nullptr;
    return LStatus::NotSupported(path, "logger");
  }

  WriteFailure failure;
  LiveLogs logs;
  BackgroundThread background;

 private:
  FileSystem& files_;
  OpenFiles& open_files_;
  const bool discard_logs_;
  const std::function<void()> after_job_;
};

DiskEnv::DiskEnv(FileSystem& files, OpenFiles& open_files, DiskEnvOptions options)
    : impl_(std::make_unique<Impl>(files, open_files, options)) {}
DiskEnv::~DiskEnv() = default;

leveldb::Env& DiskEnv::env() { return *impl_; }
Status DiskEnv::status() const {
  const LStatus status = impl_->failure.status();
  return status.ok() ? Status() : Status(Error{status.ToString()});
}
std::uint64_t DiskEnv::newest_log() const { return impl_->logs.newest(); }
bool DiskEnv::await_flushes_before(std::uint64_t log) { return impl_->logs.await_none_before(log); }
void DiskEnv::settle() { impl_->background.settle(); }

DiskEnv::Hold::Hold(DiskEnv& env) : env_(env) { env_.impl_->background.hold(1); }
DiskEnv::Hold::~Hold() { env_.impl_->background.hold(-1); }

DiskEnv::Compaction::Compaction(DiskEnv& env) : env_(env) {
  env_.impl_->failure.count_compactions(1);
}
DiskEnv::Compaction::~Compaction() { env_.impl_->failure.count_compactions(-1); }

DiskEnv::Release::Release(DiskEnv& env) : env_(env) { env_.impl_->background.release(1); }
DiskEnv::Release::~Release() { env_.impl_->background.release(-1); }

}  // namespace skald::store
