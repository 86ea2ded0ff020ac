#include "kv/store/disk_engine.h"

#include <leveldb/db.h>

#include <future>
#include <mutex>
#include <utility>

#include "kv/store/blobs.h"
#include "kv/store/database.h"
#include "kv/store/key_finder.h"
#include "kv/store/write_cache.h"

namespace skald::store {
namespace {

leveldb::Slice slice(std::string_view s) { return {s.data(), s.size()}; }
std::string_view view(const leveldb::Slice& s) { return {s.data(), s.size()}; }

class DiskSnapshot final : public EngineSnapshot {
 public:
  DiskSnapshot(Database& database, std::pair<const leveldb::Snapshot*, Blobs::Pin> taken)
      : pin_(database.pin()),
        database_(database),
        at(taken.first),
        files(std::move(taken.second)) {}
  ~DiskSnapshot() override { database_.db().ReleaseSnapshot(at); }

 private:
  const std::shared_ptr<void> pin_;
  Database& database_;

 public:
  const leveldb::Snapshot* const at;
  const Blobs::Pin files;
};

class DiskCursor final : public EngineCursor {
 public:
  DiskCursor(Database& database, Blobs& blobs, Blobs::Pin files, const leveldb::ReadOptions& read)
      : pin_(database.pin()),
        database_(database),
        blobs_(blobs),
        files_(std::move(files)),
        at_(database.db().NewIterator(read)) {}

  void seek(std::string_view key) override {
    at_->Seek(slice(key));
    check();
  }
  void next() override {
    at_->Next();
    check();
  }
  bool valid() const override {
    return at_->Valid() && status_ && !key().starts_with(BlobLedger::kPrefix);
  }
  std::string_view key() const override { return view(at_->key()); }
  std::string_view value() const override {
    const std::optional<BlobAddress> address = blob_address(view(at_->value()));
    if (!address) return view(at_->value());
    if (status_ && std::exchange(address_, *address) != *address) {
      Result<std::string> read = blobs_.read(key(), *address);
      read ? void(blob_ = std::move(*read)) : void(status_ = read.error());
    }
    return status_ ? std::string_view(blob_) : std::string_view();
  }
  Status status() const override { return status_; }

 private:
  /// LevelDB skips a block that it cannot read, and then shows the older values of its keys.
  void check() {
    if (const leveldb::Status read = at_->status(); !read.ok())
      status_ = database_.explain("read", read);
  }

  const std::shared_ptr<void> pin_;
  Database& database_;
  Blobs& blobs_;
  const Blobs::Pin files_;
  const std::unique_ptr<leveldb::Iterator> at_;
  // The last blob that was asked for.
  mutable BlobAddress address_;
  mutable std::string blob_;
  mutable Status status_;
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
                          .tables_max = 512,
                          .open_files_max = options.open_files_max,
                          .bloom_filter = true,
                          .compress = true,
                          .mode = options.mode,
                          .hold_background = options.hold_background}),
        blobs_(files, database_, options),
        memtable_bytes_(options.write_buffer_bytes),
        cache_bytes_max_(options.write_buffer_bytes / 8) {}

  Status apply(const std::vector<WriteView>& writes) override {
    SKALD_RETURN_IF_ERROR(status());
    {
      const std::lock_guard lock(mutex_);
      cache_.add_all(writes);
      if (cache_.bytes() < cache_bytes_max_) return {};
    }
    return begin_write_back();
  }

  Result<std::optional<std::string>> get(std::string_view key) override {
    SKALD_RETURN_IF_ERROR(status());
    {
      const std::lock_guard lock(mutex_);
      for (const WriteCache* cache : {&cache_, &leaving_}) {
        if (const auto cached = cache->find(key)) return std::optional<std::string>(cached->value);
      }
    }
    const Blobs::Pin pin = blobs_.pin();
    auto value = blobs_.stored(key);
    const auto address = value.ok() && value->has_value() ? blob_address(**value) : std::nullopt;
    if (!address) return value;
    Result<std::string> blob = blobs_.read(key, *address);
    SKALD_RETURN_IF_ERROR(blob);
    return std::optional(std::move(*blob));
  }

  void get_each(std::span<const std::string_view> keys, EachValue each) override {
    if (!status()) return;
    const Blobs::Pin pin = blobs_.pin();
    std::unique_lock lock(mutex_);  // a write leaves the caches only after the index has it
    std::vector<std::optional<BlobAddress>> addresses = blobs_.indexed(keys);
    for (std::size_t i = 0; i < keys.size(); ++i) {
      if (cache_.find(keys[i]) || leaving_.find(keys[i])) addresses[i].reset();
    }
    lock.unlock();
    Blobs::Buffers buffers;
    for (std::size_t i = 0; i < keys.size(); ++i) {
      const auto& address = addresses[i];
      if (const auto blob = address ? blobs_.try_read(keys[i], *address, buffers) : std::nullopt) {
        each(i, *blob);
      } else if (const auto value = get(keys[i]); value.ok() && value->has_value()) {
        each(i, **value);
      }
    }
  }

  std::shared_ptr<EngineSnapshot> snapshot() override {
    static_cast<void>(write_back());  // after a failure, cursor() refuses to read the snapshot
    return std::make_shared<DiskSnapshot>(database_, blobs_.snapshot());
  }

  Result<std::unique_ptr<EngineCursor>> cursor(const EngineSnapshot* snapshot) override {
    SKALD_RETURN_IF_ERROR(snapshot == nullptr ? write_back() : status());
    leveldb::ReadOptions read = checked_read();
    const auto* const of = static_cast<const DiskSnapshot*>(snapshot);
    if (of != nullptr) read.snapshot = of->at;
    return std::unique_ptr<EngineCursor>(std::make_unique<DiskCursor>(
        database_, blobs_, of != nullptr ? of->files : blobs_.pin(), read));
  }

  Status flush() override {
    SKALD_RETURN_IF_ERROR(write_back());
    return blobs_.flush();
  }
  Status collect_blobs() override {
    if (!soundness()) return {};
    const Result<bool> more = blobs_.collect(tolerated_garbage() + memtable_bytes_);
    return more ? Status() : more.error();
  }
  void limit_garbage(std::uint64_t bytes) override { garbage_max_ = bytes; }
  std::uint64_t freed_bytes() override { return blobs_.freed_bytes(); }
  std::string slice_end(std::string_view begin, std::string_view end) override {
    return status() ? database_.slice_end(begin, end) : std::string(end);
  }
  Status compact(std::string_view begin, std::string_view end) override {
    SKALD_RETURN_IF_ERROR(write_back());
    SKALD_RETURN_IF_ERROR(blobs_.remove_dead());  // room for the moves
    if (!soundness()) return {};                  // meeting the damage again would stop all writes
    // New garbage may come as fast as it goes, so each value moves about once at most.
    for (std::uint64_t steps = 2 + blobs_.live_bytes({}, BlobLedger::kPrefix) / memtable_bytes_;
         steps > 0; --steps) {
      const Result<bool> more =
          blobs_.collect(std::min<std::uint64_t>(tolerated_garbage(), garbage_max_));
      SKALD_RETURN_IF_ERROR(more);
      SKALD_RETURN_IF_ERROR(blobs_.remove_dead());
      if (!*more) break;
    }
    return database_.compact(begin, end);
  }
  Result<bool> rewrite(bool is_first) override {
    SKALD_RETURN_IF_ERROR(write_back());
    if (is_first) {
      blobs_.condemn_garbage();
      rewrite_from_.emplace();
    }
    if (const Result<bool> more = blobs_.collect(UINT64_MAX); !more) return more;
    if (rewrite_from_) {
      const std::string end = database_.slice_end(*rewrite_from_, {});
      SKALD_RETURN_IF_ERROR(database_.compact(*rewrite_from_, end));
      rewrite_from_ = end.empty() ? std::nullopt : std::optional(end);
    }
    SKALD_RETURN_IF_ERROR(blobs_.flush());
    return rewrite_from_ || blobs_.has_condemned();
  }

  std::uint64_t approximate_bytes(std::string_view begin, std::string_view end) override {
    if (!status().ok()) return 0;
    const leveldb::Range range(slice(begin), slice(end));
    std::uint64_t bytes = 0;
    database_.db().GetApproximateSizes(&range, 1, &bytes);
    return bytes + blobs_.live_bytes(begin, end);
  }
  std::uint64_t stored_bytes(std::string_view key, bool exists) override {
    {
      const std::lock_guard lock(mutex_);
      if (cache_.find(key)) return 0;
      if (const auto cached = leaving_.find(key))
        return cached->value ? key.size() + cached->value->size() : 0;
    }
    if (!status()) return 0;
    const auto value = exists ? KeyFinder(database_).find(key) : blobs_.stored(key);
    if (!value.ok() || !value->has_value()) return 0;
    const std::optional<BlobAddress> address = blob_address(**value);
    return address ? address->size : key.size() + (*value)->size();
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
  Status soundness() const override { return database_.soundness(); }
  Status reopen() override {
    const std::lock_guard writer(writer_mutex_);
    if (writing_.valid()) static_cast<void>(writing_.get());
    SKALD_RETURN_IF_ERROR(database_.open());
    if (Status opened = blobs_.open(); !opened) return database_.poison(opened.error());
    const std::lock_guard lock(mutex_);
    cache_.clear();
    leaving_.clear();
    return {};
  }

 private:
  /// In blob files. It is less than the quarter at which host::Maintenance compacts the whole
  /// store.
  std::uint64_t tolerated_garbage() const { return blobs_.live_bytes({}, BlobLedger::kPrefix) / 6; }

  /// Returns once LevelDB has all writes so far.
  Status write_back() {
    const std::lock_guard writer(writer_mutex_);
    SKALD_RETURN_IF_ERROR(detach_cache());
    return write_leaving();
  }

  /// Leaves the work to another thread, because it takes some 50 ms of CPU, which would delay
  /// Raft's ticks. Waits only if the previous write-back has not ended.
  Status begin_write_back() {
    const std::lock_guard writer(writer_mutex_);
    SKALD_RETURN_IF_ERROR(detach_cache());
    writing_ = std::async([this] { return write_leaving(); });
    return {};
  }

  /// Moves the cached writes to `leaving_`. Requires: `writer_mutex_` is held.
  Status detach_cache() {
    SKALD_RETURN_IF_ERROR(writing_.valid() ? writing_.get() : Status());
    SKALD_RETURN_IF_ERROR(status());
    const std::lock_guard lock(mutex_);
    std::swap(cache_, leaving_);
    return {};
  }

  /// Writes one batch, so that LevelDB always has the state after some apply().
  Status write_leaving() {
    if (leaving_.bytes() == 0) return {};
    SKALD_RETURN_IF_ERROR(blobs_.write(leaving_.sorted()));
    const std::lock_guard lock(mutex_);
    leaving_.clear();
    return {};
  }

  Database database_;
  Blobs blobs_;
  const std::size_t memtable_bytes_;
  const std::size_t cache_bytes_max_;
  std::atomic<std::uint64_t> garbage_max_ = UINT64_MAX;
  std::optional<std::string> rewrite_from_;  // the first key whose table rewrite() has yet to do
  std::mutex mutex_;  // guards the two caches; never held during a write-back
  WriteCache cache_;
  WriteCache leaving_;  // older than cache_, and being written back. Its writer reads it unlocked.
  std::mutex writer_mutex_;      // lets one write-back begin at a time, and guards writing_
  std::future<Status> writing_;  // declared last: its destructor waits for the write-back
};

}  // namespace

Result<std::unique_ptr<Engine>> open_disk_engine(FileSystem& files, const DiskEngineOptions& o) {
  auto engine = std::make_unique<DiskEngine>(files, o);
  SKALD_RETURN_IF_ERROR(engine->reopen());
  return std::unique_ptr<Engine>(std::move(engine));
}

}  // namespace skald::store
