#include "kv/store/database.h"

#include <leveldb/cache.h>
#include <leveldb/db.h>
#include <leveldb/env.h>
#include <leveldb/filter_policy.h>
#include <leveldb/write_batch.h>

#include <charconv>
#include <cstdlib>
#include <map>
#include <sstream>
#include <utility>
#include <vector>

#include "kv/store/files.h"
#include "kv/store/manifest.h"
#include "kv/store/record_log.h"
#include "kv/store/table_file.h"

namespace skald::store {

namespace {

/// Discards LevelDB's own log, which adds nothing to the statuses that it returns.
class NoLog final : public leveldb::Logger {
 public:
  void Logv(const char*, std::va_list) override {}
};

/// The number of 0xff bytes that span() appends to make a key just below the end of an interval.
constexpr std::size_t kSpanBytes = 32;

/// A manual compaction goes in slices of about this many tables. LevelDB would rewrite the whole
/// interval before it deletes any input, which needs as much free space as the interval has data.
constexpr std::uint64_t kSliceTables = 6;

/// A database is busy if this much is written during a compaction.
constexpr std::uint64_t kBusyBytes = 1 << 20;

/// Undoes LevelDB's escapes of the form \xff. They are ambiguous, but any key can end a slice.
std::string unescaped_key(std::string_view text) {
  std::string key;
  while (!text.empty()) {
    auto byte = static_cast<unsigned char>(text.front());
    const bool is_escape = text.size() >= 4 && text.starts_with("\\x");
    if (is_escape) std::from_chars(text.data() + 2, text.data() + 4, byte, 16);
    key.push_back(static_cast<char>(byte));
    text.remove_prefix(is_escape ? 4 : 1);
  }
  return key;
}

struct TableSpan {
  std::string first;
  std::string last;
  std::uint64_t bytes = 0;
};

std::vector<TableSpan> tables_of(leveldb::DB& db) {
  std::string text;
  db.GetProperty("leveldb.sstables", &text);
  std::istringstream lines(text);
  std::vector<TableSpan> all;
  // A table's line is: number:size['first' @ 1 : 1 .. 'last' @ 2 : 1]
  for (std::string line; std::getline(lines, line);) {
    const std::size_t open = line.find("['"), dots = line.find(" .. '");
    if (dots == std::string::npos) continue;
    all.push_back({unescaped_key(line.substr(open + 2, line.rfind("' @ ", dots) - open - 2)),
                   unescaped_key(line.substr(dots + 5, line.rfind("' @ ") - dots - 5)),
                   std::strtoull(line.c_str() + line.find(':') + 1, nullptr, 10)});
  }
  return all;
}

/// The ascending keys that divide an interval into slices of about `bytes`. The last one is `end`.
std::vector<std::string> slice_ends(leveldb::DB& db, std::string_view begin, std::string_view end,
                                    std::uint64_t bytes) {
  std::map<std::string, std::uint64_t> sizes;  // by a key just behind each table
  for (const TableSpan& table : tables_of(db)) {
    const std::string key = table.last + '\1';
    if (key > begin && (end.empty() || key < end)) sizes[key] += table.bytes;
  }
  std::vector<std::string> ends;
  std::uint64_t sum = 0;
  for (const auto& [key, size] : sizes) {
    if ((sum += size) < bytes) continue;
    ends.push_back(key);
    sum = 0;
  }
  ends.emplace_back(end);
  return ends;
}

}  // namespace

leveldb::ReadOptions checked_read() {
  leveldb::ReadOptions read;
  read.verify_checksums = true;
  return read;
}

Database::Database(FileSystem& files, DatabaseOptions options)
    : files_(files),
      options_(std::move(options)),
      no_log_(std::make_unique<NoLog>()),
      filter_(options_.bloom_filter ? leveldb::NewBloomFilterPolicy(10) : nullptr),
      cache_(leveldb::NewLRUCache(options_.cache_bytes)),
      status_(Error{options_.path + ": not open"}) {}

Database::~Database() { close(); }

void Database::close() {
  backlog_.watch(nullptr);
  hold_.reset();
  if (db_ != nullptr) {
    const DiskEnv::Release release(*env_);
    db_.reset();
  }
  env_.reset();
  open_files_.close_all();
}

Status Database::open() {
  if (pins_ > 0) {
    return Error{options_.path + ": cannot be reopened while " + std::to_string(pins_) +
                 " iterators or snapshots are open"};
  }
  close();
  Status opened = open_clean();
  if (!opened && is_refusal_of_disk(opened.error())) {
    close();
    if (remove_unfinished_tables(files_, options_.path)) opened = open_clean();
  }
  if (!opened) noted(opened.error());
  const std::lock_guard lock(mutex_);
  status_ = opened;
  is_usable_ = opened.ok();
  return opened;
}

Status Database::open_clean() {
  const std::string current = options_.path + "/CURRENT";
  SKALD_RETURN_IF_ERROR(ensure_directory(files_, options_.path));
  if (files_.exists(current)) {
    SKALD_RETURN_IF_ERROR(mend_record_logs(files_, options_.path, !options_.discard_logs));
  } else if (options_.must_exist) {
    return damage(current + ": missing, in a data directory that has been in use");
  }
  env_ = std::make_unique<DiskEnv>(files_, open_files_,
                                   DiskEnvOptions{.discard_logs = options_.discard_logs,
                                                  .hold_background = options_.hold_background,
                                                  .after_job = [this] { backlog_.measure(); }});
  leveldb::Options options;
  options.create_if_missing = true;
  options.paranoid_checks = true;
  options.env = &env_->env();
  options.info_log = no_log_.get();
  options.write_buffer_size = options_.write_buffer_bytes;
  options.max_open_files = options_.tables_max;
  options.block_cache = cache_.get();
  options.block_size = options_.block_bytes;
  options.max_file_size = options_.file_bytes_max;
  options.compression = options_.compress ? leveldb::kSnappyCompression : leveldb::kNoCompression;
  options.reuse_logs = false;
  options.filter_policy = filter_.get();
  hold_.emplace(*env_);
  leveldb::DB* db = nullptr;
  const leveldb::Status status = leveldb::DB::Open(options, options_.path, &db);
  db_.reset(db);
  if (!status.ok()) return explain("open", status);
  backlog_.watch(db);
  SKALD_RETURN_IF_ERROR(options_.mode.verifies ? verify_tables() : Status());
  if (options_.mode.only_looks) return {};
  hold_.reset();
  settle();
  if (Status s = env_->status(); !s)
    return Error{options_.path + ": open failed: " + s.error().message};
  return {};
}

/// Requires: the database has just been opened, so that no table is half written.
Status Database::verify_tables() {
  std::vector<std::string> names;
  if (const int listed = files_.list(options_.path, names); listed < 0)
    return read_error(options_.path, listed);
  std::erase_if(names, [](const auto& one) { return !one.ends_with(".ldb"); });
  std::int64_t bytes = 0;
  for (const std::string& name : names) bytes += files_.size(options_.path + "/" + name);
  if (std::cmp_greater(bytes, kVerifyAtOnceBytes)) return {};
  for (const std::string& name : names) {
    SKALD_RETURN_IF_ERROR(TableFile::verify(files_, options_.path + "/" + name));
  }
  return {};
}

Error Database::explain(std::string_view action, const leveldb::Status& status) {
  return noted({options_.path + ": " + std::string(action) + " failed: " + status.ToString(),
                status.IsCorruption()});
}

Error Database::noted(Error error) {
  const std::lock_guard lock(mutex_);
  if (error.is_damage && soundness_) soundness_ = error;
  return error;
}

Status Database::soundness() const {
  const std::lock_guard lock(mutex_);
  return soundness_;
}

Status Database::usable() const {
  if (is_usable_) return {};
  const std::lock_guard lock(mutex_);
  return status_;
}

Error Database::poison(Error reason) {
  noted(reason);
  const std::lock_guard lock(mutex_);
  if (status_.ok()) status_ = std::move(reason);
  is_usable_ = false;
  return status_.error();
}

leveldb::DB& Database::db() { return *db_; }

std::uint64_t Database::memory_bytes() {
  std::string bytes;
  if (!usable() || !db_->GetProperty("leveldb.approximate-memory-usage", &bytes)) return 0;
  return std::strtoull(bytes.c_str(), nullptr, 10);
}

Status Database::write(leveldb::WriteBatch& batch, bool sync) {
  SKALD_RETURN_IF_ERROR(usable());
  leveldb::WriteOptions options;
  options.sync = sync;
  const std::lock_guard lock(writing_);
  const leveldb::Status status = db_->Write(options, &batch);
  if (!status.ok()) return poison(explain("write", status));
  if (Status s = env_->status(); !s) {
    return poison(Error{options_.path + ": write failed: " + s.error().message});
  }
  written_bytes_ += batch.ApproximateSize();
  // Level 0 also grows during a long compaction, which flushes memtables in between.
  if ((unmeasured_bytes_ += batch.ApproximateSize()) >= options_.write_buffer_bytes / 2) {
    unmeasured_bytes_ = 0;
    backlog_.measure();
  }
  settle();
  return {};
}

Status Database::probe() {
  // LevelDB reports a background failure only to writers, so write an empty batch.
  leveldb::WriteBatch nothing;
  return write(nothing, false);
}

/// LevelDB has no call for this. CompactRange() would flush, too, but then wait for any running
/// compaction.
Status Database::flush() {
  SKALD_RETURN_IF_ERROR(usable());
  const DiskEnv::Release release(*env_);
  // A write without a batch begins a new memtable, unless it is grouped with another write.
  std::unique_lock lock(writing_);
  const leveldb::Status status = db_->Write({}, nullptr);
  if (!status.ok()) return poison(explain("write", status));
  const std::uint64_t log = env_->newest_log();
  lock.unlock();
  settle();
  do {
    SKALD_RETURN_IF_ERROR(probe());
  } while (!env_->await_flushes_before(log));
  return probe();
}

Status Database::span(std::string_view begin, std::string_view end) {
  std::string last(end);
  if (!last.empty() && last.back() == 0) {
    last.pop_back();
  } else {
    if (!last.empty()) --last.back();
    last.append(kSpanBytes, '\xff');
  }
  std::vector<std::string> keys{std::string(begin), last};
  // A deletion that lies in no deeper table is dropped on its way down.
  for (const TableSpan& table : tables_of(*db_)) {
    if (table.first >= begin && table.first < last) keys.push_back(table.first + '\0');
  }
  leveldb::WriteBatch batch;
  const std::lock_guard lock(writing_);
  for (const std::string& key : keys) {
    std::string value;
    const leveldb::Status got = db_->Get(checked_read(), key, &value);
    if (got.IsCorruption()) return explain("read", got);
    if (got.IsNotFound()) batch.Delete(key);
  }
  return write(batch, !options_.discard_logs);
}

Status Database::compact(std::string_view begin, std::string_view end) {
  SKALD_RETURN_IF_ERROR(flush());
  const std::uint64_t written_before = written_bytes_;
  const auto ends = slice_ends(*db_, begin, end, kSliceTables * options_.file_bytes_max);
  for (const std::string& until : ends) {
    // Begin before span(), whose write waits for any other. So no earlier failure is on its way.
    const DiskEnv::Compaction compaction(*env_);
    SKALD_RETURN_IF_ERROR(span(begin, until));
    const DiskEnv::Release release(*env_);
    const leveldb::Slice first(begin.data(), begin.size());
    const leveldb::Slice last(until);
    db_->CompactRange(&first, until.empty() ? nullptr : &last);
    settle();
    begin = until;
  }
  // LevelDB keeps the cached blocks of replaced tables until newer blocks displace them.
  cache_->Prune();
  // LevelDB keeps replaced tables that a reader was using until its next flush. In a busy database,
  // that comes soon enough.
  SKALD_RETURN_IF_ERROR(probe());
  return written_bytes_ - written_before < kBusyBytes ? flush() : Status();
}

std::string Database::slice_end(std::string_view begin, std::string_view end) {
  return slice_ends(*db_, begin, end, kSliceTables * options_.file_bytes_max).front();
}

void Database::settle() {
  if (env_ != nullptr && !hold_) env_->settle();
}

std::shared_ptr<void> Database::pin() {
  ++pins_;
  return {this, [](void* self) { --static_cast<Database*>(self)->pins_; }};
}

}  // namespace skald::store
