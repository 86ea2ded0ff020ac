#include "kv/store/disk_engine.h"

#include <leveldb/db.h>
#include <leveldb/write_batch.h>

#include <future>
#include <mutex>
#include <utility>

#include "kv/store/database.h"
#include "kv/store/write_cache.h"

namespace skald::store {
namespace {

leveldb::Slice slice(std::string_view s) { return {s.data(), s.size()}; }
std::string_view view(const leveldb::Slice& s) { return {s.data(), s.size()}; }

leveldb::ReadOptions checked_read() {
  leveldb::ReadOptions read;
  read.verify_checksums = true;
  return read;
}

class DiskSnapshot final : public EngineSnapshot {
 public:
  explicit DiskSnapshot(Database& database)
      : pin_(database.pin()), database_(database), at(database.db().GetSnapshot()) {}
  ~DiskSnapshot() override { database_.db().ReleaseSnapshot(at); }

 private:
  const std::shared_ptr<void> pin_;
  Database& database_;

 public:
  const leveldb::Snapshot* const at;
};

class DiskCursor final : public EngineCursor {
 public:
  DiskCursor(Database& database, const leveldb::ReadOptions& read)
      : pin_(database.pin()), database_(database), at_(database.db().NewIterator(read)) {}

  void seek(std::string_view key) override { at_->Seek(slice(key)); }
  void next() override { at_->Next(); }
  bool valid() const override { return at_->Valid(); }
  std::string_view key() const override { return view(at_->key()); }
  std::string_view value() const override { return view(at_->value()); }
  Status status() const override {
    if (at_->status().ok()) return {};
    return database_.explain("read", at_->status());
  }

 private:
  const std::shared_ptr<void> pin_;
  Database& database_;
  const std::unique_ptr<leveldb::Iterator> at_;
};

class DiskEngine final : public Engine {
 public:
  DiskEngine(FileSystem& files, const DiskEngineOptions& options)
      : database_(files, {.path = options.path,
                          .must_exist = options.must_exist,
                          .discard_logs = true,
                          .write_buffer_bytes = options.write_buffer_bytes,
                          .block_bytes = 4 << 10,
                          .cache_bytes = options.cache_bytes,
                          .file_bytes_max = options.table_bytes,
                          .open_files_max = 512,
                          .bloom_filter = true,
                          .compress = true,
                          .verify_tables = options.verify_tables,
                          .verify_at_open_bytes = options.verify_at_open_bytes,
                          .hold_background = options.hold_background}),
        cache_bytes_max_(options.write_buffer_bytes / 8) {}

  Status apply(std::vector<WriteView> writes) override {
    if (Status s = status(); !s) return s;
    {
      const std::lock_guard lock(mutex_);
      for (const WriteView& write : writes) cache_.add(write);
      if (cache_.bytes() < cache_bytes_max_) return {};
    }
    return begin_write_back();
  }

  Result<std::optional<std::string>> get(std::string_view key) override {
    if (Status s = status(); !s) return s.error();
    {
      const std::lock_guard lock(mutex_);
      for (const WriteCache* cache : {&cache_, &leaving_}) {
        if (const auto cached = cache->find(key)) return std::optional<std::string>(cached->value);
      }
    }
    std::string value;
    const leveldb::Status got = database_.db().Get(checked_read(), slice(key), &value);
    if (got.ok()) return std::optional(std::move(value));
    if (got.IsNotFound()) return std::optional<std::string>();
    return database_.explain("read", got);
  }

  std::shared_ptr<EngineSnapshot> snapshot() override {
    static_cast<void>(write_back());  // after a failure, cursor() refuses to read the snapshot
    return std::make_shared<DiskSnapshot>(database_);
  }

  Result<std::unique_ptr<EngineCursor>> cursor(const EngineSnapshot* snapshot) override {
    if (Status s = snapshot == nullptr ? write_back() : status(); !s) return s.error();
    leveldb::ReadOptions read = checked_read();
    if (snapshot != nullptr) read.snapshot = static_cast<const DiskSnapshot*>(snapshot)->at;
    return std::unique_ptr<EngineCursor>(std::make_unique<DiskCursor>(database_, read));
  }

  Status flush() override {
    if (Status s = write_back(); !s) return s;
    return database_.flush();
  }
  Status compact(std::string_view begin, std::string_view end) override {
    if (Status s = write_back(); !s) return s;
    return database_.compact(begin, end);
  }
  std::uint64_t approximate_bytes(std::string_view begin, std::string_view end) override {
    if (!status().ok()) return 0;
    const leveldb::Range range(slice(begin), slice(end));
    std::uint64_t bytes = 0;
    database_.db().GetApproximateSizes(&range, 1, &bytes);
    return bytes;
  }
  std::uint64_t stored_bytes(std::string_view key) override {
    {
      const std::lock_guard lock(mutex_);
      if (cache_.find(key)) return 0;
    }
    return Engine::stored_bytes(key);
  }
  std::uint64_t memory_bytes() override {
    const std::lock_guard lock(mutex_);
    return database_.memory_bytes() + cache_.bytes() + leaving_.bytes();
  }
  std::uint64_t cancelled_deletes() override {
    const std::lock_guard lock(mutex_);
    return cache_.cancelled_deletes() + leaving_.cancelled_deletes();
  }
  Status status() const override { return database_.usable(); }
  bool has_unverified() const override { return database_.has_unverified(); }
  Status verify_next() override { return database_.verify_next(); }
  Status reopen() override {
    const std::lock_guard writer(writer_mutex_);
    if (writing_.valid()) static_cast<void>(writing_.get());
    if (Status opened = database_.open(); !opened) return opened;
    const std::lock_guard lock(mutex_);
    cache_.clear();
    leaving_.clear();
    return {};
  }

 private:
  /// Returns once LevelDB has all writes so far.
  Status write_back() {
    const std::lock_guard writer(writer_mutex_);
    if (Status s = detach_cache(); !s) return s;
    return write_leaving();
  }

  /// Leaves the work to another thread, because it takes some 50 ms of CPU, which would delay
  /// Raft's ticks. Waits only if the previous write-back has not ended.
  Status begin_write_back() {
    const std::lock_guard writer(writer_mutex_);
    if (Status s = detach_cache(); !s) return s;
    writing_ = std::async([this] { return write_leaving(); });
    return {};
  }

  /// Moves the cached writes to `leaving_`. Requires: `writer_mutex_` is held.
  Status detach_cache() {
    if (Status s = writing_.valid() ? writing_.get() : Status(); !s) return s;
    if (Status s = status(); !s) return s;
    const std::lock_guard lock(mutex_);
    std::swap(cache_, leaving_);
    return {};
  }

  /// Writes one batch, so that LevelDB always has the state after some apply().
  Status write_leaving() {
    if (leaving_.bytes() == 0) return {};
    leveldb::WriteBatch batch;
    for (const WriteView& write : leaving_.sorted()) {
      if (write.value.has_value()) {
        batch.Put(slice(write.key), slice(*write.value));
      } else {
        batch.Delete(slice(write.key));
      }
    }
    if (Status written = database_.write(batch, false); !written) return written;
    const std::lock_guard lock(mutex_);
    leaving_.clear();
    return {};
  }

  Database database_;
  const std::size_t cache_bytes_max_;
  std::mutex mutex_;  // guards the two caches; never held during a write-back
  WriteCache cache_;
  WriteCache leaving_;  // older than cache_, and being written back. Its writer reads it unlocked.
  std::mutex writer_mutex_;      // lets one write-back begin at a time, and guards writing_
  std::future<Status> writing_;  // declared last: its destructor waits for the write-back
};

}  // namespace

Result<std::unique_ptr<Engine>> open_disk_engine(FileSystem& files, const DiskEngineOptions& o) {
  auto engine = std::make_unique<DiskEngine>(files, o);
  if (Status s = engine->reopen(); !s) return s.error();
  return std::unique_ptr<Engine>(std::move(engine));
}

}  // namespace skald::store
