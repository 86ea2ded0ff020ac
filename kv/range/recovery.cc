// Two emergency repairs: continuing after a quorum is permanently lost, and skipping a log entry
// that cannot be applied. Both lose data, so they run only on an operator's order.
#include <algorithm>

#include "config/base/hex.h"
#include "kv/range/store_host.h"

namespace skald::range {

/// Forces the local replica to become the range's only voter, by appending such a configuration in
/// a new term and restarting the replica. All entries in its log become committed, and entries that
/// only other replicas had are lost. The range's generation is raised, so the old replicas are
/// ignored if they come back. Does nothing if the replica is already the only voter.
Status StoreHost::recover(RangeId id) {
  Range* range = find(id);
  if (range == nullptr || !range->initialised() || range->is_installing() || !range->replayed()) {
    return Error{"range " + hex_id(id.value) + " has no whole replica on this store"};
  }
  const ReplicaId self = range->id();
  if (range->raft().config().all_voters() == std::vector{self}) return {};
  if (range->raft().stable() < range->applier().applied().index) {
    return Error{"the log of range " + hex_id(id.value) + " is not synced yet; try again"};
  }
  const raft::MemoryLog& log = range->durable_log();
  RangeStart start;
  start.key = range->key();
  start.hard_state = {range->raft().term() + 1, {}, range->applier().applied().index};
  start.log = log;
  start.state =
      RangeStart::State{range->applier().record(), range->applier().applied(), range->descriptor()};
  ConfigContext context;
  context.stores = {{self, store()}};
  context.recovery = true;
  raft::ConfigEntry config{{{self}, {}, {}}, encode(context)};
  const raft::Entry entry{start.hard_state.term, log.last_index() + 1, raft::EntryKind::kConfig,
                          raft::make_payload(raft::encode(config))};
  start.log.append({entry});
  store::ReplicaWrite write;
  write.who = start.key;
  write.entries.push_back(
      {entry.index, entry.term, static_cast<std::uint8_t>(entry.kind), *entry.data});
  write.hard_state = start.hard_state;
  births_.push_back(std::move(write));
  pending_.serve.push_back({id, 0});
  add(std::move(start)).campaign();
  return {};
}

Status StoreHost::pass_over(RangeId id, raft::Index index) {
  Range* range = find(id);
  if (range == nullptr || !range->halted() || range->applier().applied().index + 1 != index) {
    return Error{"this copy is not halted at entry " + std::to_string(index)};
  }
  if (range->raft().stable() < index) return Error{"its log is not synced yet"};
  Result<store::DataBatch> batch = range->pass_over();
  SKALD_RETURN_IF_ERROR(batch);
  pending_.data.push_back(std::move(*batch));
  pending_.flush = true;
  const raft::Raft& raft = range->raft();
  RangeStart start;
  start.key = range->key();
  start.log = range->durable_log();
  start.hard_state = {raft.term(), raft.vote(), std::min(raft.commit(), start.log.last_index())};
  start.state =
      RangeStart::State{range->applier().record(), range->applier().applied(), range->descriptor()};
  pending_.serve.push_back({id, 0});
  add(std::move(start));
  return {};
}

}  // namespace skald::range
