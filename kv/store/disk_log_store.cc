#include "kv/store/disk_log_store.h"

#include <leveldb/db.h>
#include <leveldb/write_batch.h>

#include <algorithm>
#include <map>
#include <mutex>
#include <utility>

#include "config/base/hex.h"
#include "kv/store/database.h"
#include "kv/store/files.h"
#include "kv/store/last_synced.h"
#include "kv/store/log_codec.h"
#include "kv/store/log_commit.h"

namespace skald::store {
namespace {

using log_codec::BaseRecord;
using log_codec::GarbageEntries;
using log_codec::Tag;

/// Higher than any index in a log.
constexpr std::uint64_t kNoIndex = ~std::uint64_t{0};

std::string_view text_of(const leveldb::Slice& s) { return {s.data(), s.size()}; }

class DiskLogStore final : public LogStore {
 public:
  DiskLogStore(FileSystem& files, DiskLogOptions options)
      : options_(std::move(options)), files_(files), synced_(files, options_.path + ".synced") {}

  Status append(const WriteSet& set) override {
    if (set.empty()) return status();
    return commit(set, options_.deletes_per_commit);
  }
  Status collect_garbage(std::uint64_t max_entries) override {
    SKALD_RETURN_IF_ERROR(status());
    if (counters().garbage_entries == 0) return {};
    return commit({}, max_entries);
  }
  Status compact() override {
    const std::string first = log_codec::tag_prefix(Tag::kEntry);
    std::string last = first;
    ++last.back();
    return database_->compact(first, last);
  }
  Result<LogContents> recover() override;
  Result<std::vector<LogEntry>> entries(const ReplicaKey& who, std::uint64_t from, std::uint64_t to,
                                        std::uint64_t max_bytes) override;
  Status note_idle() override {
    builder_.shrink();
    SKALD_RETURN_IF_ERROR(status());
    return sync_note();
  }
  Status status() const override {
    return database_ == nullptr ? Status(Error{options_.path + ": not open"}) : database_->usable();
  }
  Status soundness() const override { return database_->soundness(); }
  Status reopen() override;
  Size size() override {
    if (!status()) return {};
    const leveldb::Range all("", "\xff");
    Size size{.memory_bytes = database_->memory_bytes()};
    database_->db().GetApproximateSizes(&all, 1, &size.disk_bytes);
    size.truncated_bytes = size.disk_bytes;
    for (const auto& [who, stored] : logs_) {
      const std::string first = log_codec::entry_key(who, stored.log.base.index + 1);
      const std::string end = log_codec::entry_key(who, kNoIndex);
      const leveldb::Range live(first, end);
      std::uint64_t bytes = 0;
      database_->db().GetApproximateSizes(&live, 1, &bytes);
      size.truncated_bytes -= std::min(size.truncated_bytes, bytes);
    }
    return size;
  }
  LogCounters counters() const override {
    const std::lock_guard lock(mutex_);
    return counters_;
  }

 private:
  Status commit(const WriteSet& set, std::uint64_t deletes);
  Status write(const WriteSet& set, std::uint64_t deletes, CommitBuilder& builder);
  Status sync_note();
  Status load();
  Status load_sequence();
  Status load_last_index(leveldb::Iterator& at, const ReplicaKey& who, StoredLog& log);
  template <class Each>
  Status for_each(Tag tag, Each each);
  void hide_replaced(const CommitBuilder& builder);
  void publish(const CommitBuilder& builder);
  void count_garbage();
  Error broken(const std::string& what) {
    return database_->poison(damage(options_.path + ": damaged: " + what));
  }

  const DiskLogOptions options_;
  bool has_loaded_ = false;
  FileSystem& files_;
  LastSynced synced_;
  std::unique_ptr<Database> database_;
  std::uint64_t sequence_ = 0;

  mutable std::mutex mutex_;  // guards the members below, which readers use, too
  StoredLogs logs_;
  Graves graves_;
  LogCounters counters_;

  CommitBuilder builder_{logs_, graves_};  // needs no lock: only its thread changes the maps
};

Status DiskLogStore::reopen() {
  if (database_ == nullptr) {
    database_ = std::make_unique<Database>(
        files_, DatabaseOptions{.path = options_.path,
                                .must_exist = options_.must_exist,
                                .write_buffer_bytes = options_.write_buffer_bytes,
                                .block_bytes = 16 << 10,
                                .cache_bytes = 8 << 20,
                                .file_bytes_max = options_.table_bytes,
                                .tables_max = 256,
                                .open_files_max = options_.open_files_max,
                                .mode = options_.mode,
                                .hold_background = options_.hold_background});
  }
  SKALD_RETURN_IF_ERROR(database_->open());
  if (Status s = load(); !s) return database_->poison(s.error());
  return {};
}

template <class Each>
Status DiskLogStore::for_each(Tag tag, Each each) {
  const std::unique_ptr<leveldb::Iterator> at(database_->db().NewIterator(checked_read()));
  const std::string prefix = log_codec::tag_prefix(tag);
  for (at->Seek(prefix); at->Valid() && at->key().starts_with(prefix); at->Next()) {
    if (Status s = each(text_of(at->key()), text_of(at->value())); !s) {
      return broken(s.error().message);
    }
  }
  if (!at->status().ok()) return database_->poison(database_->explain("read", at->status()));
  return {};
}

Status DiskLogStore::load_sequence() {
  sequence_ = 0;
  Status status = for_each(Tag::kSequence, [this](std::string_view, std::string_view value) {
    const Result<std::uint64_t> sequence = log_codec::decode_sequence(value);
    if (!sequence) return Status(sequence.error());
    sequence_ = *sequence;
    return Status();
  });
  if (!status) return status;
  std::uint64_t known = 0;
  if (options_.must_exist || has_loaded_ || sequence_ > 0) {
    const Result<std::uint64_t> noted = synced_.read();
    SKALD_RETURN_IF_ERROR(noted);
    known = *noted;
  }
  if (sequence_ < known) {
    const Error lost =
        damage(options_.path + ": the log ends at group commit " + std::to_string(sequence_) +
               ", but " + std::to_string(known) + " was synced and may have been acknowledged");
    if (!options_.on_lost_end || has_loaded_) return lost;
    options_.on_lost_end(lost);
  }
  return synced_.start(sequence_);
}

Status DiskLogStore::load_last_index(leveldb::Iterator& at, const ReplicaKey& who, StoredLog& log) {
  log.log.last_index = log.log.base.index;
  at.Seek(log_codec::entry_key(who, kNoIndex));
  if (at.Valid()) {
    at.Prev();
  } else if (at.status().ok()) {
    at.SeekToLast();
  }
  if (!at.status().ok()) return database_->poison(database_->explain("read", at.status()));
  if (!at.Valid() || !at.key().starts_with(log_codec::replica_key(Tag::kEntry, who))) return {};
  const Result<std::uint64_t> index = log_codec::parse_index(text_of(at.key()));
  if (!index) return broken(index.error().message);
  log.log.last_index = std::max(log.log.last_index, *index);
  return {};
}

Status DiskLogStore::load() {
  SKALD_RETURN_IF_ERROR(load_sequence());
  has_loaded_ = true;
  StoredLogs logs;
  Graves graves;
  const auto on_base = [&logs](std::string_view key, std::string_view value) {
    const Result<ReplicaKey> who = log_codec::parse_replica_key(key);
    const Result<BaseRecord> base = log_codec::decode_base(value);
    if (!who) return Status(who.error());
    if (!base) return Status(base.error());
    StoredLog& log = logs[*who];
    log.log.base = base->base;
    log.deleted_to = base->deleted_to;
    return Status();
  };
  const auto on_hard_state = [&logs](std::string_view key, std::string_view value) {
    const Result<ReplicaKey> who = log_codec::parse_replica_key(key);
    const Result<HardState> state = log_codec::decode_hard_state(value);
    if (!who) return Status(who.error());
    if (!state) return Status(state.error());
    logs[*who].log.hard_state = *state;
    return Status();
  };
  const auto on_meta = [&logs](std::string_view key, std::string_view value) {
    const Result<ReplicaKey> who = log_codec::parse_replica_key(key);
    if (!who) return Status(who.error());
    logs[*who].log.meta = value;
    return Status();
  };
  const auto on_garbage = [&graves](std::string_view key, std::string_view value) {
    const Result<ReplicaKey> who = log_codec::parse_replica_key(key);
    const Result<std::uint64_t> start = log_codec::parse_index(key);
    const Result<GarbageEntries> garbage = log_codec::decode_garbage(value);
    if (!who) return Status(who.error());
    if (!start) return Status(start.error());
    if (!garbage) return Status(garbage.error());
    graves[{*who, *start}] = *garbage;
    return Status();
  };
  SKALD_RETURN_IF_ERROR(for_each(Tag::kBase, on_base));
  SKALD_RETURN_IF_ERROR(for_each(Tag::kHardState, on_hard_state));
  SKALD_RETURN_IF_ERROR(for_each(Tag::kMeta, on_meta));
  SKALD_RETURN_IF_ERROR(for_each(Tag::kGarbage, on_garbage));
  const std::unique_ptr<leveldb::Iterator> at(database_->db().NewIterator(checked_read()));
  for (auto& [who, log] : logs) {
    SKALD_RETURN_IF_ERROR(load_last_index(*at, who, log));
  }
  const std::lock_guard lock(mutex_);
  logs_ = std::move(logs);
  graves_ = std::move(graves);
  count_garbage();
  return {};
}

Result<LogContents> DiskLogStore::recover() {
  SKALD_RETURN_IF_ERROR(status());
  LogContents contents;
  {
    const std::lock_guard lock(mutex_);
    for (const auto& [who, log] : logs_) contents.replicas.emplace_back(who, log.log);
  }
  const Status read =
      for_each(Tag::kRecord, [&contents](std::string_view key, std::string_view value) {
        const auto store = static_cast<StoreNumber>(key[1]);
        contents.records.push_back({store, std::string(key.substr(2)), std::string(value)});
        return Status();
      });
  SKALD_RETURN_IF_ERROR(read);
  return contents;
}

Status DiskLogStore::commit(const WriteSet& set, std::uint64_t deletes) {
  SKALD_RETURN_IF_ERROR(status());
  Status written = write(set, deletes, builder_);
  builder_.clear();
  return written;
}

Status DiskLogStore::write(const WriteSet& set, std::uint64_t deletes, CommitBuilder& builder) {
  for (const ReplicaWrite& write : set.replicas) builder.add(write);
  for (const RecordWrite& write : set.records) builder.add(write);
  // Also delete some entries that were truncated earlier. Delete at least twice as many as this
  // commit adds, so that they cannot pile up.
  if (counters_.garbage_entries > 0) builder.delete_garbage(deletes + 2 * builder.entries());
  leveldb::WriteBatch& batch = builder.finish(sequence_ + 1);
  const bool votes = std::ranges::any_of(set.replicas, [this](const ReplicaWrite& write) {
    const auto old = logs_.find(write.who);
    const HardState before = old == logs_.end() ? HardState{} : old->second.log.hard_state;
    return write.hard_state &&
           (write.hard_state->term != before.term || write.hard_state->vote != before.vote);
  });
  hide_replaced(builder);
  SKALD_RETURN_IF_ERROR(database_->write(batch, true));
  ++sequence_;
  {
    const std::lock_guard lock(mutex_);
    publish(builder);
    ++counters_.commits;
    counters_.entries += builder.entries();
    counters_.deleted_entries += builder.deleted();
    counters_.bytes += batch.ApproximateSize();
  }
  if (Status s = synced_.note(sequence_); !s) return database_->poison(s.error());
  return votes || synced_.unsynced() >= options_.note_every ? sync_note() : Status();
}

Status DiskLogStore::sync_note() {
  if (Status s = synced_.sync(); !s) return database_->poison(s.error());
  return {};
}

/// Hides from readers the entries that the commit will replace or delete. Call it before writing
/// the commit. Otherwise a concurrent reader could look for entries that are already gone.
void DiskLogStore::hide_replaced(const CommitBuilder& builder) {
  const std::lock_guard lock(mutex_);
  for (const auto& [who, changed] : builder.changed()) {
    const auto found = logs_.find(who);
    if (found == logs_.end()) continue;
    ReplicaLog& log = found->second.log;
    if (!changed.has_value()) {
      log.last_index = log.base.index;
      continue;
    }
    log.base = std::max(log.base, changed->log.base,
                        [](const LogBase& a, const LogBase& b) { return a.index < b.index; });
    log.last_index = std::max(log.base.index, std::min(log.last_index, changed->log.last_index));
  }
}

void DiskLogStore::publish(const CommitBuilder& builder) {
  std::uint64_t& count = counters_.garbage_entries;
  for (const auto& [who, changed] : builder.changed()) {
    const auto old = logs_.find(who);
    if (old != logs_.end()) count -= old->second.counted;
    if (changed.has_value()) {
      StoredLog& log = logs_[who] = *changed;
      log.counted = log.garbage().size();
      count += log.counted;
    } else {
      logs_.erase(who);
    }
  }
  for (const auto& [name, garbage] : builder.changed_graves()) {
    const auto old = graves_.find(name);
    if (old != graves_.end()) count -= old->second.size();
    count += garbage.size();
    if (garbage.empty()) {
      graves_.erase(name);
    } else {
      graves_[name] = garbage;
    }
  }
}

void DiskLogStore::count_garbage() {
  counters_.garbage_entries = 0;
  for (auto& [who, log] : logs_) {
    log.counted = log.garbage().size();
    counters_.garbage_entries += log.counted;
  }
  for (const auto& [name, garbage] : graves_) counters_.garbage_entries += garbage.size();
}

Result<std::vector<LogEntry>> DiskLogStore::entries(const ReplicaKey& who, std::uint64_t from,
                                                    std::uint64_t to, std::uint64_t max_bytes) {
  SKALD_RETURN_IF_ERROR(status());
  std::vector<LogEntry> result;
  std::unique_ptr<leveldb::Iterator> at;
  {
    // Create the iterator under the lock, so that its view of the database matches `logs_`.
    const std::lock_guard lock(mutex_);
    const auto found = logs_.find(who);
    if (found == logs_.end() || from <= found->second.log.base.index) return result;
    to = std::min(to, found->second.log.last_index + 1);
    if (from >= to) return result;
    at.reset(database_->db().NewIterator(checked_read()));
  }
  std::uint64_t bytes = 0;
  std::uint64_t index = from;
  for (at->Seek(log_codec::entry_key(who, from)); index < to; at->Next(), ++index) {
    if (!at->Valid() || text_of(at->key()) != log_codec::entry_key(who, index)) break;
    bytes += at->value().size();
    if (!result.empty() && bytes > max_bytes) return result;
    Result<LogEntry> entry = log_codec::decode_entry(index, text_of(at->value()));
    if (!entry) return broken(entry.error().message);
    result.push_back(std::move(*entry));
  }
  if (!at->status().ok()) return database_->poison(database_->explain("read", at->status()));
  if (index < to) {
    return broken("entry " + std::to_string(index) + " of range " + hex_id(who.range.value) +
                  " is missing");
  }
  return result;
}

}  // namespace

Result<std::unique_ptr<LogStore>> open_disk_log(FileSystem& files, DiskLogOptions options) {
  auto store = std::make_unique<DiskLogStore>(files, std::move(options));
  SKALD_RETURN_IF_ERROR(store->reopen());
  return std::unique_ptr<LogStore>(std::move(store));
}

}  // namespace skald::store
