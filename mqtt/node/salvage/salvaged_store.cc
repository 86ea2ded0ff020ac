#include "mqtt/node/salvage/salvaged_store.h"

#include "mqtt/node/stores/dist_machine.h"
#include "mqtt/state/inbox/keys.h"
#include "mqtt/state/inbox/machine.h"
#include "mqtt/state/inbox/record.h"
#include "mqtt/state/retain/codec.h"
#include "mqtt/state/stream/records.h"

namespace skald::salvage {
namespace {

using store::Doubt;

store::Interval keys_of(const range::Boundary& boundary) { return {boundary.start, boundary.end}; }

/// Whether a record is better than none, though a newer version of it may be lost.
bool is_worth_keeping(StoreKind store, std::string_view bytes, std::string_view value,
                      Doubt doubt) {
  if (doubt == Doubt::none) return true;
  const auto key = inbox::parse_key(bytes);
  if (store != StoreKind::inbox || !key) return doubt == Doubt::possible;
  if (static_cast<queue::Tag>(key->tag) == queue::Tag::header ||
      static_cast<stream::Tag>(key->tag) == stream::Tag::header)
    return true;
  // The numbers of shared payloads are used again, even by other tenants.
  const auto queued = key->tag == inbox::Tag::message ? inbox::read_queued(value) : std::nullopt;
  return doubt == Doubt::possible && key->tag != inbox::Tag::payload &&
         (!queued || queued->payload == 0);
}

/// The keys of the extent that lie in the hole, without their space.
store::Interval within(const store::Hole& hole, const store::Extent& extent) {
  const std::string prefix = store::physical_key(extent.space, {});
  const store::Interval both = store::intersection(
      hole.keys,
      {prefix + extent.interval.begin, store::physical_end(extent.space, extent.interval.end)});
  if (both.empty()) return {"", ""};
  return {both.begin.substr(prefix.size()), both.end->starts_with(prefix)
                                                ? std::optional(both.end->substr(prefix.size()))
                                                : std::nullopt};
}

}  // namespace

// -- the data

/// The catalog comes first.
Status SalvagedStore::copy(store::Remains& remains) {
  SKALD_RETURN_IF_ERROR(remains.open(false));
  const Status copied = remains.each([&](store::Version one) {
    const Doubt doubt = remains.doubt_of(one.key, one.sequence);
    if (Reader key(one.key); key.be32() == 0) {
      const bool is_outdated_index = doubt == Doubt::likely && key.rest().starts_with('a');
      return one.value && !is_outdated_index ? catalog_.load(key.rest(), *one.value) : Status();
    }
    if (ranges_.empty()) find_ranges(remains);
    take(std::move(one), doubt);
    return records_.status();
  });
  if (ranges_.empty()) find_ranges(remains);
  for (const store::Interval& hole : records_.holes) losses_.add_hole(kind_, hole);
  return copied;
}

void SalvagedStore::find_ranges(const store::Remains& remains) {
  catalog_.recycle_pending();
  std::map<std::string, Range> known;
  for (const auto& [id, record] : catalog_.replicas()) {
    const auto descriptor = range::decode_descriptor(record.config);
    if (!descriptor) continue;
    Range& range = known[descriptor->boundary.start] = {*descriptor, record};
    if (catalog_.applied().contains(id)) range.applied = catalog_.applied().at(id);
  }
  std::optional<std::string> next = "";
  for (auto& [start, range] : known) {
    if (!next || start < *next) continue;
    if (start > *next) add_unknown({*next, start});
    next = range.descriptor.boundary.end;
    for (const store::Hole& hole : remains.holes()) {
      range.lacks_local |= !within(hole, {{}, range.record->local_space}).empty();
      for (const store::Extent& extent : range.record->extents) {
        if (store::Interval keys = within(hole, extent); !keys.empty())
          records_.holes.push_back(std::move(keys));
      }
    }
    ranges_.push_back(std::move(range));
  }
  if (next) add_unknown({*next, std::nullopt});
}

/// The inbox store begins with eight ranges, and their intents must not meet in one.
void SalvagedStore::add_unknown(range::Boundary boundary) {
  records_.holes.push_back(keys_of(boundary));
  for (const range::Boundary& first :
       inbox::initial_boundaries(kind_ == StoreKind::inbox ? 8 : 1)) {
    const store::Interval keys = store::intersection(keys_of(first), keys_of(boundary));
    if (keys.empty()) continue;
    range::Descriptor& descriptor = ranges_.emplace_back().descriptor;
    descriptor.boundary = {keys.begin, keys.end};
    descriptor.level = 0;
  }
}

/// False for the keys of former replicas and of unfinished snapshots.
bool SalvagedStore::is_live(store::Space space, std::string_view key) const {
  const auto range = std::ranges::find_if(
      ranges_, [key](const Range& one) { return one.descriptor.boundary.contains(key); });
  if (range->record) return store::find_space(range->record->extents, key) == space;
  return std::ranges::none_of(catalog_.garbage(), [&](const auto& one) {
    return one.second.space == space && one.second.interval.contains(key);
  });
}

void SalvagedStore::take(store::Version version, Doubt doubt) {
  Reader physical(version.key);
  const store::Space space = physical.be32();
  const std::string_view key = physical.rest();
  for (Range& range : ranges_) {
    if (!range.record || range.record->local_space != space) continue;
    range.lacks_local |= !version.value;
    if (version.value) range.local.emplace_back(key, std::move(*version.value));
    return;
  }
  if (!is_live(space, key)) return;
  if (version.value && is_worth_keeping(kind_, key, *version.value, doubt)) {
    if (doubt != Doubt::none) {
      losses_.notes.insert("What was deleted or replaced may have come back.");
      if (const auto parsed = inbox::parse_key(key);
          kind_ == StoreKind::inbox && parsed && parsed->tag == inbox::Tag::session)
        records_.doubted_sessions.emplace(key);
    }
    return records_.set(key, std::move(version.value));
  }
  records_.lost.emplace(key);
  losses_.add_record(kind_, key);
}

raft::Index SalvagedStore::applied(RangeId range) const {
  const auto found = catalog_.applied().find(range);
  return found == catalog_.applied().end() ? 0 : found->second.index;
}

std::vector<range::BackupRange> SalvagedStore::ranges() const {
  std::vector<range::BackupRange> all;
  for (const Range& one : ranges_)
    all.push_back(
        {0, store_name(kind_), one.descriptor.boundary, one.stamp_us, one.descriptor.level});
  return all;
}

// -- the log

std::unique_ptr<range::Machine> SalvagedStore::load(const range::Boundary& boundary) {
  std::unique_ptr<range::Machine> machine;
  if (kind_ == StoreKind::dist) machine = std::make_unique<stores::DistMachine>(0, NodeId{});
  if (kind_ == StoreKind::inbox) machine = std::make_unique<inbox::Machine>();
  if (kind_ == StoreKind::retain)
    machine = std::make_unique<retain::Machine>(std::make_shared<retain::Messages>(0), 1);
  machine->rebuild_start();
  records_.each(keys_of(boundary), [&](std::string_view key, std::string_view value) {
    if (const range::Record one{key, value}; machine->rebuild_chunk({&one, 1})) return;
    if (!records_.is_hit({std::string(key), std::string(key) + '\0'})) {
      losses_.add_record(kind_, key);
      losses_.notes.insert("Records were left out that this release cannot read.");
    }
    records_.set(key, std::nullopt);
  });
  machine->boundary_changed(boundary);
  machine->rebuild_finish();
  return machine;
}

void SalvagedStore::replay(SalvagedLog& log) {
  for (std::size_t i = 0; i < ranges_.size(); ++i) replay(ranges_[i], log);  // a split adds one
}

void SalvagedStore::replay(Range& range, SalvagedLog& log) {
  const store::ReplicaRecord record = range.record.value_or(store::ReplicaRecord{});
  const store::ReplicaKey who{static_cast<store::StoreNumber>(kind_), record.range, record.replica};
  range::Applier applier(load(range.descriptor.boundary), record,
                         range.applied.value_or(store::Applied{}), range.descriptor,
                         kRelease.level);
  bool is_whole = range.applied.has_value();
  for (const auto& [key, value] : range.local) is_whole &= applier.load_local(key, value).ok();
  for (const auto& [index, entry] : log.entries(who)) {
    if (!range.applied) break;
    is_whole &= index == applier.applied().index + 1 && entry.term >= applier.applied().term;
    range::ApplyResult result;
    if (is_whole) applier.apply({&entry, 1}, result);
    for (store::DataWrite& write : result.batch.writes) {
      if (write.space != record.local_space) records_.set(write.key, std::move(write.value));
    }
    is_whole &= result.entries == 1 && !(range.lacks_local && !result.answers.empty() &&
                                         result.answers[0].reply.outcome == range::Outcome::kGap);
    if (!is_whole) losses_.add_command(kind_, *entry.data);
    if (!result.split) continue;
    const range::Replica* const own = range.descriptor.find(record.replica);
    const range::Replica* const child =
        own == nullptr ? nullptr : result.split->child.on(own->store);
    const store::ReplicaRecord born{result.split->child.id,
                                    child == nullptr ? ReplicaId{} : child->id,
                                    record.local_space,
                                    result.split->extents,
                                    {}};
    ranges_.push_back({result.split->child, born, store::Applied{1, 1}, result.split->local});
  }
  range.descriptor = applier.descriptor();
  range.stamp_us = applier.stamp_us();
  if (is_whole && log.ends_at(who, applier.applied().index)) return;
  losses_.hits_rights |= kind_ == StoreKind::dist;
  if (kind_ == StoreKind::dist) return;
  losses_.notes.insert(
      std::string("The last changes of ") +
      (kind_ == StoreKind::inbox ? "sessions, queues and streams" : "retained messages") +
      " may be lost, and what they deleted may have come back.");
}

}  // namespace skald::salvage
