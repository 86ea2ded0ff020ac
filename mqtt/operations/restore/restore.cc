#include "mqtt/operations/restore/restore.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "config/base/release.h"
#include "config/base/store_kind.h"
#include "kv/range/applier.h"
#include "kv/range/backup_file.h"
#include "kv/range/first_replica.h"
#include "kv/store/data_directory.h"
#include "kv/timing.h"
#include "mqtt/access/records/notes.h"
#include "mqtt/access/records/state.h"
#include "mqtt/broker/restore/restored_sessions.h"
#include "mqtt/node/start_clock.h"
#include "mqtt/state/retain/record.h"

namespace skald::restore {

namespace {

class BackupFile {
 public:
  BackupFile(store::FileSystem& files, std::string path) : files_(files), path_(std::move(path)) {}
  ~BackupFile() {
    if (file_ >= 0) files_.close(file_);
  }
  BackupFile(const BackupFile&) = delete;
  BackupFile& operator=(const BackupFile&) = delete;

  const std::string& path() const { return path_; }
  Status open() {
    file_ = files_.open_read(path_);
    return file_ < 0 ? Status(store::io_error(path_, "open", file_)) : Status{};
  }
  /// Calls `take` with each block, from the first one on.
  template <class Take>
  Status each(Take take) {
    std::uint64_t offset = 0;
    range::BackupReader reader([&](std::size_t bytes) -> Result<std::string> {
      std::string piece(bytes, '\0');
      const std::int64_t got = store::read_fully(files_, file_, offset, piece);
      if (got < 0) return store::io_error(path_, "read", got);
      offset += static_cast<std::uint64_t>(got);
      piece.resize(static_cast<std::size_t>(got));
      return piece;
    });
    for (;;) {
      auto block = reader.next();
      Status status = block ? Status{} : Status(block.error());
      if (status && !*block) return {};
      if (status) status = take(**block);
      if (!status) return Error{path_ + ": " + status.error().message};
    }
  }

 private:
  store::FileSystem& files_;
  const std::string path_;
  int file_ = -1;
};

/// A range of the new cluster that is being filled from the backup.
struct Fresh {
  StoreKind kind = StoreKind::inbox;
  range::Descriptor descriptor;
  store::Space space = 0;
  store::Space local_space = 0;
  std::optional<broker::RestoredSessions> sessions;  // set only for an inbox range
};

class Restoring {
 public:
  explicit Restoring(BackupFile& backup) : backup_(backup) {}

  /// Reads and validates the whole file, before anything is written.
  Status check(const std::function<bool()>& is_interrupted = {}) {
    std::map<StoreKind, std::vector<range::Boundary>> boundaries;
    Status read = backup_.each([&](const range::BackupBlock& block) -> Status {
      if (is_interrupted && is_interrupted()) return Error{"interrupted"};
      if (const auto* records = std::get_if<range::BackupRecords>(&block)) {
        if (!ranges_.contains(records->range)) return Error{"it has records of an unknown range"};
        return check_records(*records);
      }
      if (const auto* clock = std::get_if<range::BackupClock>(&block)) {
        wall_.ahead_ms = static_cast<std::int64_t>(clock->wall_ahead_ms);
        return {};
      }
      const auto& range = std::get<range::BackupRange>(block);
      const auto* known = std::ranges::find(kStoreKinds, range.store, store_name);
      if (known == std::end(kStoreKinds) || range.level > kRelease.level) {
        return Error{"a later release of Skald has written it"};
      }
      if (range.level < kOldestLevel) {
        return Error{"it has data of level " + std::to_string(range.level) + ", but " +
                     kOldLevelAdvice +
                     ". For a backup: restore it with that release first, and make a new one after "
                     "the raise"};
      }
      const StoreKind kind = *known;
      if (kind == StoreKind::dist) dist_ = range.number;
      newest_us_ = std::max(newest_us_, range.stamp_us);
      queues_.level = std::max(queues_.level, range.level);
      boundaries[kind].push_back(range.boundary);
      return add(range.number, kind, range.boundary, range.level);
    });
    if (!read) return read;
    if (boundaries[StoreKind::dist].empty() ||
        !range::cover_all_keys(boundaries[StoreKind::inbox]) ||
        !range::cover_all_keys(boundaries[StoreKind::retain])) {
      return Error{"the backup lacks a range"};
    }
    const bool is_one = boundaries[StoreKind::dist] == std::vector{range::Boundary{}};
    return is_one ? Status() : Error{"a later release of Skald has written the backup"};
  }

  Status write(const Machine& machine, store::DataDirectory& directory, const setup::File& own,
               std::vector<std::string>& notes) {
    const node::ClockReading clock{machine.wall_ms, wall_.ahead_ms, machine.trusts_clock};
    const std::uint64_t now_ms = node::time_at_start(newest_us_ / 1000, {clock});
    const store::StoredClock stored = node::clock_to_store(clock, now_ms);
    stamp_us_ = std::max(newest_us_ + timing::kRestoreAheadUs, now_ms * 1000);
    queues_.obey(own.options);
    auto log = directory.open_log({});
    SKALD_RETURN_IF_ERROR(log);
    for (const StoreKind kind : kStoreKinds) {
      auto data = directory.open_store(store_name(kind), {});
      SKALD_RETURN_IF_ERROR(data);
      stores_[kind] = std::move(*data);
    }
    for (auto& [number, range] : ranges_) {
      range.descriptor.id = RangeId{machine.random()};
      range.space = stores_[range.kind]->allocate_space();
      range.local_space = stores_[range.kind]->allocate_space();
      range.descriptor.replicas = {
          {range::StoreId{directory.node().value}, ReplicaId{1}, range::Replica::Role::kVoter}};
      if (range.kind != StoreKind::inbox) continue;
      range.sessions.emplace(stamp_us_, queues_);
      inbox_spaces_[range.descriptor.boundary.start] = range.space;
    }
    Status written = backup_.each([&](const range::BackupBlock& block) -> Status {
      const auto* records = std::get_if<range::BackupRecords>(&block);
      return records == nullptr ? Status{} : write_records(*records, own, notes);
    });
    if (written) {
      broker::RestoredRecords last = queues_.finish(stamp_us_, machine.wall_ms * 1000);
      for (const std::string& title : last.replaced) notes.push_back(title + setup::kFileWins);
      records::Change meant = records::note(records::own_data_key(), 1);
      last.dist.push_back({range::Write::Kind::put, std::string(records::kStoredPrefix) + meant.key,
                           std::move(meant.value)});
      written = write_restored(std::move(last));
    }
    if (written) written = write_replicas(**log);
    if (written && stored != store::StoredClock{}) written = directory.write_clock(stored);
    stores_.clear();  // close the stores before the directory
    return written;
  }

  /// Requires: check() has passed.
  BackupContents contents() const {
    BackupContents all{0, retained_, queues_.level, wall_.of(newest_us_ / 1000)};
    for (const auto& [number, sessions] : checked_) all.sessions += sessions.persistent();
    return all;
  }

 private:
  Status add(std::uint64_t number, StoreKind kind, const range::Boundary& boundary,
             std::uint32_t level) {
    Fresh fresh;
    fresh.kind = kind;
    fresh.descriptor.boundary = boundary;
    fresh.descriptor.epoch = {1, 1};
    fresh.descriptor.level = level;
    if (!ranges_.emplace(number, std::move(fresh)).second) return Error{"it has a range twice"};
    return {};
  }

  Status check_records(const range::BackupRecords& block) {
    const Fresh& range = ranges_.at(block.range);
    const auto records = range::read_records(block.records);
    SKALD_RETURN_IF_ERROR(records);
    broker::RestoredSessions& sessions =
        checked_.try_emplace(block.range, 0, checked_queues_).first->second;
    broker::RestoredSessions::Out out;
    for (const range::Record& record : *records) {
      if (!range.descriptor.boundary.contains(record.key)) return Error{"a record is misplaced"};
      Status understood;
      if (range.kind == StoreKind::inbox) {
        understood = sessions.take(record, out);
      } else if (range.kind == StoreKind::dist) {
        understood = record.key.starts_with(records::kStoredPrefix)
                         ? records::State().load(record)
                         : Error{"a record is misplaced"};
      } else if (!retain::is_message_key(record.key)) {
        continue;
      } else if (const auto message = retain::decode_record(record.key, record.value); !message) {
        understood = message.error();
      } else {
        ++retained_;
      }
      if (!understood) return understood;
    }
    return {};
  }

  Status write_records(const range::BackupRecords& block, const setup::File& own,
                       std::vector<std::string>& notes) {
    Fresh& range = ranges_.at(block.range);
    const auto records = range::read_records(block.records);
    SKALD_RETURN_IF_ERROR(records);
    if (range.kind != StoreKind::inbox) {
      store::DataBatch batch;
      for (const range::Record& record : *records) {
        std::string value(record.value);
        if (range.kind == StoreKind::dist) {
          value =
              setup::restored(record.key.substr(records::kStoredPrefix.size()), value, own, notes);
          if (value.empty()) continue;
        }
        batch.put(range.space, std::string(record.key), std::move(value));
      }
      return stores_[range.kind]->write(batch);
    }
    broker::RestoredSessions::Out out;
    for (const range::Record& record : *records) {
      SKALD_RETURN_IF_ERROR(range.sessions->take(record, out));
    }
    return write_restored(std::move(out));
  }

  Status write_restored(broker::RestoredRecords out) {
    store::DataBatch batch;
    store::DataBatch routes;
    for (range::Write& one : out.inbox) {
      const store::Space space = std::prev(inbox_spaces_.upper_bound(one.key))->second;
      batch.put(space, std::move(one.key), std::move(one.value));
    }
    for (range::Write& one : out.dist) {
      routes.put(ranges_.at(dist_).space, std::move(one.key), std::move(one.value));
    }
    SKALD_RETURN_IF_ERROR(stores_[StoreKind::dist]->write(routes));
    return stores_[StoreKind::inbox]->write(batch);
  }

  /// Creates each range's first replica. Flushes the data before writing the Raft log, because a
  /// starting node refuses a log whose data is missing.
  Status write_replicas(store::LogStore& log) {
    store::WriteSet logs;
    for (const auto& [number, range] : ranges_) {
      range::FirstReplica first = range::first_replica(
          range.descriptor, range.descriptor.replicas.front().store,
          static_cast<store::StoreNumber>(range.kind), range.space, range.local_space);
      store::DataBatch batch;
      auto [key, value] = range::stamp_record(stamp_us_);
      batch.put(range.local_space, std::move(key), std::move(value));
      batch.applied.emplace_back(first.record.range, range::FirstReplica::kApplied);
      batch.replicas.push_back(std::move(first.record));
      SKALD_RETURN_IF_ERROR(stores_[range.kind]->write(batch));
      logs.replicas.push_back(std::move(first.log));
    }
    for (const auto& [kind, data] : stores_) {
      SKALD_RETURN_IF_ERROR(data->flush());
    }
    return log.append(logs);
  }

  BackupFile& backup_;
  /// The number of the dist range in the backup file. The restore adds the routes, which backups
  /// do not contain, from the subscriptions and queues.
  std::uint64_t dist_ = 0;
  std::uint64_t newest_us_ = 0;
  std::uint64_t stamp_us_ = 0;
  WallTime wall_;
  std::uint64_t retained_ = 0;
  broker::RestoredQueues checked_queues_;
  broker::RestoredQueues queues_;
  // The storage space of each inbox range, keyed by the range's first key.
  std::map<std::string, store::Space> inbox_spaces_;
  // The new ranges, keyed by their number in the backup file.
  std::map<std::uint64_t, Fresh> ranges_;
  std::map<std::uint64_t, broker::RestoredSessions> checked_;
  std::map<StoreKind, std::unique_ptr<store::DataStore>> stores_;
};

}  // namespace

Result<BackupContents> verify_backup(store::FileSystem& files, const std::string& file,
                                     const std::function<bool()>& is_interrupted) {
  BackupFile backup(files, file);
  SKALD_RETURN_IF_ERROR(backup.open());
  Restoring restoring(backup);
  SKALD_RETURN_IF_ERROR(restoring.check(is_interrupted));
  return restoring.contents();
}

Result<BackupContents> restore_backup(const Machine& machine, const std::string& file,
                                      const setup::File& own, std::vector<std::string>& notes) {
  const std::string& data_dir = own.options.node.data_dir;
  store::FileSystem& files = machine.files;
  const Error in_use{data_dir +
                     ": holds data already. A backup is restored into an empty data directory"};
  if (files.exists(data_dir + "/log")) return in_use;  // fail before reading a large file
  BackupFile backup(files, file);
  SKALD_RETURN_IF_ERROR(backup.open());
  Restoring restoring(backup);
  SKALD_RETURN_IF_ERROR(restoring.check());
  auto directory = store::DataDirectory::open(files, data_dir, NodeId{machine.random()});
  SKALD_RETURN_IF_ERROR(directory);
  if ((*directory)->in_use() || (*directory)->cluster()) return in_use;
  const ClusterId cluster{machine.random()};
  SKALD_RETURN_IF_ERROR((*directory)->begin_founding(cluster));
  SKALD_RETURN_IF_ERROR(restoring.write(machine, **directory, own, notes));
  SKALD_RETURN_IF_ERROR((*directory)->join(cluster));
  return restoring.contents();
}

}  // namespace skald::restore
