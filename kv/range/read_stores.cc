#include "kv/range/read_stores.h"

#include <algorithm>
#include <utility>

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

std::vector<raft::Entry> read_entries(store::LogStore& log, const LogFetch& fetch) {
  std::vector<raft::Entry> entries;
  auto stored = log.entries(fetch.key, fetch.from, fetch.to, kFetchBytes);
  if (!stored) return entries;
  for (store::LogEntry& entry : *stored) {
    entries.push_back({entry.term, entry.index, static_cast<raft::EntryKind>(entry.kind),
                       raft::make_payload(std::move(entry.data))});
  }
  return entries;
}

Result<HostStart> read_log(store::LogStore& log, store::StoreNumber number,
                           const AppliedIndexes& applied) {
  Result<store::LogContents> contents = log.recover();
  if (!contents) return contents.error();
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
      if (!entries) return entries.error();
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

}  // namespace skald::range
