#include "kv/store/database.h"

#include <leveldb/cache.h>
#include <leveldb/db.h>
#include <leveldb/env.h>
#include <leveldb/filter_policy.h>
#include <leveldb/table.h>
#include <leveldb/write_batch.h>

#include <charconv>
#include <cstdlib>
#include <map>
#include <sstream>
#include <utility>
#include <vector>

#include "kv/store/disk_env.h"
#include "kv/store/files.h"
#include "kv/store/manifest.h"
#include "kv/store/record_log.h"

namespace skald::store {

const char* const kDamageChoices =
    "Choices: put the original file back, if you still have it; or move this data directory away "
    "and start with an empty one. If the ranges have other voters, this node then rejoins as a new "
    "replica and loses nothing; if it is the only voter, its data is lost";

namespace {

/// Discards LevelDB's own log, which adds nothing to the statuses that it returns.
class NoLog final : public leveldb::Logger {
 public:
  void Logv(const char*, std::va_list) override {}
};

Error with_choices(const Error& error) { return Error{error.message + ". " + kDamageChoices}; }

/// The number of 0xff bytes that span() appends to make a key just below the end of an interval.
constexpr std::size_t kSpanBytes = 32;

/// This marker file is written when a damaged table is found. While it exists, a start verifies all
/// tables at once.
constexpr const char* kDamageMark = "/DAMAGED";

leveldb::Status verify_table(leveldb::Env& env, const std::string& path) {
  leveldb::Options options;
  options.env = &env;
  options.paranoid_checks = true;
  std::uint64_t size = 0;
  leveldb::Status status = env.GetFileSize(path, &size);
  if (!status.ok()) return status;
  leveldb::RandomAccessFile* file = nullptr;
  status = env.NewRandomAccessFile(path, &file);
  if (!status.ok()) return status;
  const std::unique_ptr<leveldb::RandomAccessFile> owned_file(file);
  leveldb::Table* table = nullptr;
  status = leveldb::Table::Open(options, file, size, &table);
  if (!status.ok()) return status;
  const std::unique_ptr<leveldb::Table> owned_table(table);
  leveldb::ReadOptions read;
  read.verify_checksums = true;
  read.fill_cache = false;
  const std::unique_ptr<leveldb::Iterator> at(table->NewIterator(read));
  for (at->SeekToFirst(); at->Valid();) at->Next();
  return at->status();
}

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

/// The ascending keys that divide an interval into slices of about `bytes`. The last one is `end`.
std::vector<std::string> slice_ends(leveldb::DB& db, std::string_view begin, std::string_view end,
                                    std::uint64_t bytes) {
  std::string text;
  db.GetProperty("leveldb.sstables", &text);
  std::istringstream lines(text);
  std::map<std::string, std::uint64_t> sizes;  // by a key just behind each table
  // A table's line is: number:size['first' @ 1 : 1 .. 'last' @ 2 : 1]
  for (std::string line; std::getline(lines, line);) {
    const std::size_t dots = line.find(" .. '");
    if (dots == std::string::npos) continue;
    const std::string key =
        unescaped_key(line.substr(dots + 5, line.rfind("' @ ") - dots - 5)) + '\1';
    if (key > begin && (end.empty() || key < end))
      sizes[key] += std::strtoull(line.c_str() + line.find(':') + 1, nullptr, 10);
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
  if (db_ != nullptr) {
    const DiskEnv::Release release(*env_);
    db_.reset();
  }
  env_.reset();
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
  const std::lock_guard lock(mutex_);
  status_ = opened;
  return opened;
}

Status Database::open_clean() {
  const std::string current = options_.path + "/CURRENT";
  if (Status s = ensure_directory(files_, options_.path); !s) return s;
  if (files_.exists(current)) {
    if (Status s = mend_record_logs(files_, options_.path); !s)
      return is_refusal_of_disk(s.error()) ? s.error() : with_choices(s.error());
  } else if (options_.must_exist) {
    return with_choices(Error{current + ": missing, in a data directory that has been in use"});
  }
  env_ = std::make_unique<DiskEnv>(files_,
                                   DiskEnvOptions{.discard_logs = options_.discard_logs,
                                                  .hold_background = options_.hold_background,
                                                  .after_job = [this] { backlog_.measure(); }});
  leveldb::Options options;
  options.create_if_missing = true;
  options.paranoid_checks = true;
  options.env = &env_->env();
  options.info_log = no_log_.get();
  options.write_buffer_size = options_.write_buffer_bytes;
  options.max_open_files = options_.open_files_max;
  options.block_cache = cache_.get();
  options.block_size = options_.block_bytes;
  options.max_file_size = options_.file_bytes_max;
  options.compression = options_.compress ? leveldb::kSnappyCompression : leveldb::kNoCompression;
  options.reuse_logs = false;
  options.filter_policy = filter_.get();
  std::string damaged;
  {
    // Hold back compactions while opening, because a half-written table would look like damage.
    const DiskEnv::Hold hold(*env_);
    leveldb::DB* db = nullptr;
    const leveldb::Status status = leveldb::DB::Open(options, options_.path, &db);
    db_.reset(db);
    if (!status.ok()) return explain("open", status);
    backlog_.watch(db);
    if (options_.verify_tables && !verified_ && !may_verify_later()) damaged = damaged_tables();
  }
  settle();
  if (Status s = env_->status(); !s)
    return Error{options_.path + ": open failed: " + s.error().message};
  verified_ |= damaged.empty();
  if (!damaged.empty()) return with_choices(Error{options_.path + ": damaged tables: " + damaged});
  return {};
}

std::vector<std::string> Database::tables() {
  std::vector<std::string> names;
  files_.list(options_.path, names);
  std::erase_if(names,
                [](const auto& one) { return !one.ends_with(".ldb") && !one.ends_with(".sst"); });
  return names;
}

bool Database::may_verify_later() {
  std::vector<std::string> names = tables();
  std::uint64_t bytes = 0;
  for (const std::string& name : names) {
    std::uint64_t size = 0;
    if (env_->env().GetFileSize(options_.path + "/" + name, &size).ok()) bytes += size;
  }
  if (bytes <= options_.verify_at_open_bytes || files_.exists(options_.path + kDamageMark))
    return false;
  const std::lock_guard lock(mutex_);
  unverified_ = std::move(names);
  return true;
}

bool Database::has_unverified() const {
  const std::lock_guard lock(mutex_);
  return status_.ok() && !unverified_.empty();
}

Status Database::verify_next() {
  std::unique_lock lock(mutex_);
  if (unverified_.empty()) return {};
  const std::string path = options_.path + "/" + unverified_.back();
  unverified_.pop_back();
  lock.unlock();
  // Only corruption counts as damage. Reading may also fail because a compaction has replaced the
  // table, or file descriptors have run out.
  const leveldb::Status status = verify_table(env_->env(), path);
  return status.IsCorruption() ? explain("read", status) : Status();
}

std::string Database::damaged_tables() {
  std::string damaged;
  for (const std::string& name : tables()) {
    const leveldb::Status status = verify_table(env_->env(), options_.path + "/" + name);
    // A missing table does not count as damage, because a compaction may just have replaced it.
    if (status.ok() || status.IsNotFound()) continue;
    if (!damaged.empty()) damaged += ", ";
    damaged += name + " (" + status.ToString() + ")";
  }
  const std::string mark = options_.path + kDamageMark;
  if (!damaged.empty()) {
    leveldb::WriteStringToFile(&env_->env(), damaged + "\n", mark);
  } else if (files_.exists(mark)) {
    env_->env().RemoveFile(mark);
  }
  return damaged;
}

Error Database::explain(std::string_view action, const leveldb::Status& status) {
  Error error{options_.path + ": " + std::string(action) + " failed: " + status.ToString()};
  if (!status.IsCorruption()) return error;
  const std::string damaged = damaged_tables();
  if (!damaged.empty()) error.message += "; damaged tables: " + damaged;
  return with_choices(error);
}

Status Database::usable() const {
  const std::lock_guard lock(mutex_);
  return status_;
}

Error Database::poison(Error reason) {
  const std::lock_guard lock(mutex_);
  if (status_.ok()) status_ = std::move(reason);
  return status_.error();
}

leveldb::DB& Database::db() { return *db_; }

std::uint64_t Database::memory_bytes() {
  std::string bytes;
  if (!usable() || !db_->GetProperty("leveldb.approximate-memory-usage", &bytes)) return 0;
  return std::strtoull(bytes.c_str(), nullptr, 10);
}

Status Database::write(leveldb::WriteBatch& batch, bool sync) {
  if (Status s = usable(); !s) return s;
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
  if (Status s = usable(); !s) return s;
  const DiskEnv::Release release(*env_);
  // A write without a batch begins a new memtable, unless it is grouped with another write.
  std::unique_lock lock(writing_);
  const leveldb::Status status = db_->Write({}, nullptr);
  if (!status.ok()) return poison(explain("write", status));
  const std::uint64_t log = env_->newest_log();
  lock.unlock();
  settle();
  do {
    if (Status s = probe(); !s) return s;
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
  leveldb::WriteBatch batch;
  const std::lock_guard lock(writing_);
  for (const std::string& key : {std::string(begin), last}) {
    std::string value;
    if (db_->Get({}, key, &value).IsNotFound()) batch.Delete(key);
  }
  return write(batch, !options_.discard_logs);
}

Status Database::compact(std::string_view begin, std::string_view end) {
  if (Status s = flush(); !s) return s;
  const std::uint64_t written_before = written_bytes_;
  const auto ends = slice_ends(*db_, begin, end, kSliceTables * options_.file_bytes_max);
  for (const std::string& until : ends) {
    // Begin before span(), whose write waits for any other. So no earlier failure is on its way.
    const DiskEnv::Compaction compaction(*env_);
    if (Status s = span(begin, until); !s) return s;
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
  if (Status s = probe(); !s) return s;
  return written_bytes_ - written_before < kBusyBytes ? flush() : Status();
}

std::string Database::slice_end(std::string_view begin, std::string_view end) {
  return slice_ends(*db_, begin, end, kSliceTables * options_.file_bytes_max).front();
}

void Database::settle() {
  if (env_ != nullptr) env_->settle();
}

std::shared_ptr<void> Database::pin() {
  ++pins_;
  return {this, [](void* self) { --static_cast<Database*>(self)->pins_; }};
}

}  // namespace skald::store
