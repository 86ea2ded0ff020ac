#include "kv/range/read_stores.h"

#include <algorithm>
#include <utility>

#include "kv/store/replayable.h"

namespace skald::range {

namespace {

constexpr std::uint64_t kFetchBytes = 2 << 20;
constexpr raft::Index kAppliedEntriesRead = 1000;

}  // namespace

AppliedIndexes applied_indexes(const store::DataStore& data) {
  AppliedIndexes all;
  for (const store::ReplicaRecord& record : data.replicas()) {
    all[{record.range, record.replica}] = data.applied(record.range)->index;
  }
  return all;
}

Result<AppliedIndexes> committed_indexes(store::LogStore& log) {
  const Result<store::LogContents> contents = log.recover();
  SKALD_RETURN_IF_ERROR(contents);
  AppliedIndexes all;
  for (const auto& [key, one] : contents->replicas)
    all[{key.range, key.replica}] = one.hard_state.commit;
  return all;
}

Result<std::vector<raft::Entry>> read_entries(store::LogStore& log, const LogFetch& fetch) {
  std::vector<raft::Entry> entries;
  auto stored = log.entries(fetch.key, fetch.from, fetch.to, kFetchBytes);
  SKALD_RETURN_IF_ERROR(stored);
  for (store::LogEntry& entry : *stored) {
    entries.push_back({entry.term, entry.index, static_cast<raft::EntryKind>(entry.kind),
                       raft::make_payload(std::move(entry.data))});
  }
  return entries;
}

Result<HostStart> read_log(store::LogStore& log, store::StoreNumber number,
                           const AppliedIndexes& applied) {
  Result<store::LogContents> contents = log.recover();
  SKALD_RETURN_IF_ERROR(contents);
  HostStart found;
  for (auto& [key, replica] : contents->replicas) {
    if (key.store != number) continue;
    HostStart::Log one{key, replica, {}};
    const auto has = applied.find({key.range, key.replica});
    const raft::Index needless =
        has == applied.end() ? 0 : std::min(has->second, replica.last_index);
    const bool skips = needless > replica.base.index + kAppliedEntriesRead;
    if (replica.last_index > replica.base.index) {
      const raft::Index first = skips ? needless - kAppliedEntriesRead : replica.base.index + 1;
      auto entries = log.entries(key, first, replica.last_index + 1, ~0ULL);
      SKALD_RETURN_IF_ERROR(entries);
      one.entries = std::move(*entries);
    }
    if (skips) {
      one.log.base = {one.entries.front().index, one.entries.front().term};
      one.entries.erase(one.entries.begin());
    }
    found.logs.push_back(std::move(one));
  }
  found.records = std::move(contents->records);
  return found;
}

void add_data(HostStart& found, const store::DataStore& data) {
  for (const store::ReplicaRecord& record : data.replicas()) {
    found.data.emplace_back(record, *data.applied(record.range));
  }
}

Status check_logs(const HostStart& found, const store::DataStore& data, const std::string& name) {
  for (const HostStart::Log& log : found.logs) {
    std::optional<store::Applied> applied;
    const auto replica = data.replica(log.key.range);
    if (replica && replica->replica == log.key.replica) applied = data.applied(log.key.range);
    // Skip a range that was created by a split that never got flushed. It gets its data when its
    // parent range replays the split.
    if (!replica && log.log.base.index == 1 && decode_birth(log.log.meta).ok()) continue;
    if (discard_of(log.log)) continue;
    SKALD_RETURN_IF_ERROR(store::check_replayable(log.key, name, log.log, applied));
  }
  return {};
}

}  // namespace skald::range
