// Starts a store from its log and data databases. Decides which replicas to load, and completes any
// steps that a crash interrupted (store_host.h).
#include <algorithm>

#include "config/base/assert.h"
#include "config/base/hex.h"
#include "kv/range/store_host.h"

namespace skald::range {
namespace {

std::string name(const store::ReplicaKey& key) {
  return "replica " + std::to_string(key.replica.value) + " of range " + hex_id(key.range.value);
}

/// The highest level (format version) of any command in the log. After a crash it may be above the
/// level recorded in the data.
std::uint32_t level_of_log(const HostStart::Log& log) {
  std::uint32_t level = 0;
  for (const store::LogEntry& entry : log.entries) {
    if (static_cast<raft::EntryKind>(entry.kind) != raft::EntryKind::kCommand) continue;
    level = std::max(level, level_of_command(entry.data));
  }
  return level;
}

}  // namespace

raft::MemoryLog StoreHost::log_of(const HostStart::Log& found) {
  raft::MemoryLog log(found.log.base.index, found.log.base.term);
  std::vector<raft::Entry> entries;
  for (const store::LogEntry& entry : found.entries) {
    entries.push_back({entry.term, entry.index, static_cast<raft::EntryKind>(entry.kind),
                       raft::make_payload(entry.data)});
  }
  log.append(entries);
  SKALD_ASSERT(log.last_index() == found.log.last_index);
  return log;
}

/// Returns the log index of this replica's last split that a crash has undone, or 0. The replica
/// must replay its log up to there to recreate the child's data. The split is known to be
/// committed, because the child's log is on disk.
raft::Index StoreHost::replay_floor(const store::ReplicaKey& key) const {
  raft::Index floor = 0;
  for (const auto& [child, pending_child] : pending_children_) {
    const Birth& birth = pending_child.birth;
    if (birth.parent == key.range && birth.replica == key.replica) {
      floor = std::max(floor, birth.index);
    }
  }
  return floor;
}

Status StoreHost::start_record(const store::StoreRecord& record) {
  if (record.store != options_.number) return {};
  const RangeId range = tombstone_range(record.key);
  if (!range) return {};
  Result<Tombstone> tombstone = decode_tombstone(record.value);
  if (!tombstone.ok()) return tombstone.error();
  tombstones_[range] = std::move(*tombstone);
  return {};
}

Status StoreHost::start(HostStart found) {
  for (const store::StoreRecord& record : found.records) {
    if (Status status = start_record(record); !status.ok()) return status;
  }
  std::map<store::ReplicaKey, const HostStart::Log*> logs;
  std::set<RangeId> with_data;
  for (const HostStart::Log& log : found.logs) {
    if (log.key.store == options_.number) logs[log.key] = &log;
  }
  for (const auto& [record, applied] : found.data) with_data.insert(record.range);
  for (const auto& [key, log] : logs) {
    const std::optional<ReplicaId> dead = tombstone(key.range);
    if ((dead && *dead >= key.replica) || found.has_lost_data) continue;
    if (log->log.base.index == 0 || with_data.contains(key.range) || discard_of(log->log)) continue;
    const Result<Birth> birth = decode_birth(log->log.meta);
    if (!birth.ok())
      return Error{name(key) + " has a log but no data, and was not created by a split"};
    pending_children_[key.range] = {*log, *birth};
  }
  for (const auto& [record, applied] : found.data) {
    const auto log = logs.find(key(record.range, record.replica));
    const Status status = start_data(record, applied, log == logs.end() ? nullptr : log->second);
    if (!status.ok()) return status;
  }
  for (const auto& [key, log] : logs) {
    if (Status status = start_log(*log, found.has_lost_data); !status.ok()) return status;
  }
  return {};
}

Status StoreHost::start_data(const store::ReplicaRecord& record, const store::Applied& applied,
                             const HostStart::Log* found) {
  const store::ReplicaKey who = key(record.range, record.replica);
  const std::optional<ReplicaId> dead = tombstone(record.range);
  if ((dead && *dead >= record.replica) || (found && discard_of(found->log, applied.index))) {
    store::DataBatch batch;
    batch.destroy(record);
    pending_.data.push_back(std::move(batch));
    return {};
  }
  Result<Descriptor> descriptor = decode_descriptor(record.config);
  if (!descriptor.ok()) return descriptor.error();
  const std::uint32_t level = std::max(descriptor->level, found ? level_of_log(*found) : 0);
  if (level > options_.range.level) {
    return Error{name(who) + " has level " + std::to_string(level) +
                 ": a later release of Skald has written it. Install that release again"};
  }
  RangeStart start;
  start.key = who;
  if (found != nullptr) {
    start.hard_state = found->log.hard_state;
    start.log = log_of(*found);
  }
  if (applied.index < start.log.first_index() - 1) {
    return Error{name(who) + ": its data is at entry " + std::to_string(applied.index) +
                 ", its log begins behind " + std::to_string(start.log.first_index() - 1)};
  }
  if (start.log.term(applied.index) != applied.term) {
    // The flushed data is ahead of the log, which was not synced before the crash. Restart the log
    // at the data's applied index.
    start.log.reset(applied.index, applied.term);
    if (start.hard_state.term < applied.term) start.hard_state = {applied.term, {}, applied.index};
    store::ReplicaWrite write;
    write.who = who;
    write.restart_at = {applied.index, applied.term};
    write.hard_state = start.hard_state;
    pending_.log.replicas.push_back(std::move(write));
  }
  start.replay_to = replay_floor(who);
  if (start.replay_to > start.log.last_index()) {
    return Error{name(who) + ": its log lacks the split that a child on this store came from"};
  }
  start.hard_state.commit = std::min(
      std::max({start.hard_state.commit, start.replay_to, applied.index}), start.log.last_index());
  start.state = RangeStart::State{record, applied, std::move(*descriptor)};
  add(std::move(start));
  return {};
}

/// Handles a Raft log that has no replica in the data store. Such a replica was destroyed, or
/// waits for a snapshot.
Status StoreHost::start_log(const HostStart::Log& found, bool has_lost_data) {
  const std::optional<ReplicaId> dead = tombstone(found.key.range);
  if (dead && *dead >= found.key.replica) {
    store::ReplicaWrite write;
    write.who = found.key;
    write.remove = true;
    pending_.log.replicas.push_back(std::move(write));
    return {};
  }
  const std::optional<Discard> discard = discard_of(found.log);
  if (ranges_.contains(found.key.range)) return {};
  const bool has_had_data = found.log.base.index > 0 && !discard;
  if (has_had_data && !has_lost_data) return {};
  RangeStart start;
  start.key = found.key;
  start.log = log_of(found);
  if (discard) start.discarded_conf_ver = discard->conf_ver;
  start.hard_state = found.log.hard_state;
  start.has_lost_data = has_had_data;
  start.hard_state.commit =
      has_had_data ? std::clamp(start.hard_state.commit, found.log.base.index, found.log.last_index)
                   : 0;
  add(std::move(start));
  return {};
}

}  // namespace skald::range
