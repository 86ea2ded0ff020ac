// A round of a store: it carries out what the ranges want, in the order of HostReady's comment,
// and lets each replica rebuild and apply a slice.
#include <algorithm>

#include "config/base/assert.h"
#include "config/base/hex.h"
#include "kv/host/store.h"
#include "kv/host/store_view.h"

namespace skald::host {

namespace {

constexpr std::size_t kRebuildRecords = 1000;  // in one step, of all ranges together

std::string name_of(RangeId range) { return "range " + hex_id(range.value); }

}  // namespace

range::Range* Store::find_machine(RangeId id) {
  range::Range* range = find(id);
  return range == nullptr || !range->initialised() || range->needs_rebuild() ? nullptr : range;
}

Replica* Store::replica(RangeId range) {
  const auto found = replicas_.find(range);
  return found == replicas_.end() ? nullptr : found->second.get();
}

bool Store::gather() {
  if (!host_) return false;
  const bool has_chunk = snapshots_->has_chunk();
  if (has_chunk && fail(snapshots_->write_chunk(environment_.now_us()))) return false;
  range::HostReady from = host_->take_ready();
  if (from.empty()) return has_chunk;
  take(from);
  return true;
}

void Store::take(range::HostReady& from) {
  const bool has_log = !from.log.empty();
  if (has_log) idle_.note_work();
  if (!from.serve.empty()) note_leases(from.serve);
  const std::uint64_t lease_left_us =
      serve_until_us_ == 0 ? ~0ULL : serve_until_us_ - std::min(serve_until_us_, now_ms_ * 1000);
  for (range::Packet& packet : from.packets) {
    ready_.frames.push_back(idle_.frame_for(std::move(packet), lease_left_us));
  }
  if (fail(write(from))) return;
  if (has_log) upkeep_.logged(from.log, now_ms_);
  if (!options_.in_memory) {
    SKALD_ASSERT(ready_.log.empty());  // the shell has carried out the last one
    ready_.flush_before_log = from.flush;
    ready_.log = std::move(from.log);
    ready_.commit = from.commit;
  }
  for (auto& one : from.replies) answer(one.id, {}, std::move(one.reply));
  for (const range::HostReady::Effect& one : from.effects) {
    Replica* here = replica(one.range);
    range::Range* range = find_machine(one.range);
    if (here != nullptr && range != nullptr) here->effect(*range, one.effect.bytes);
  }
  for (const range::HostReady::Event& event : from.events) note_event(event);
  if (options_.in_memory && has_log) host_->logged(from.commit);
  if (!from.snapshots.empty() || !from.acks.empty()) {
    fail(snapshots_->carry_out(from, environment_.now_us()));
  }
}

Status Store::write(const range::HostReady& from) {
  for (const store::DataBatch& batch : from.data) {
    if (Status s = data_.write(batch); !s) return s;
  }
  if (from.flush && options_.in_memory) {
    if (Status s = data_.flush(); !s) return s;
  }
  for (const store::Space space : from.abandon) {
    if (Status s = data_.abandon_space(space); !s) return s;
  }
  return {};
}

void Store::note_leases(const std::vector<range::HostReady::Serve>& changes) {
  for (const range::HostReady::Serve& change : changes) {
    leases_us_[change.range] = change.until_us;
    if (find(change.range) == nullptr) leases_us_.erase(change.range);
  }
  serve_until_us_ = leases_us_.empty() ? 0 : ~std::uint64_t{0};
  for (const auto& [range, until] : leases_us_) serve_until_us_ = std::min(serve_until_us_, until);
  ready_.serve_until_us = serve_until_us_;
}

void Store::note_event(const range::HostReady::Event& event) {
  if (event.event.kind == raft::Event::Kind::kDiskStalled) {
    notice(Notice::Level::warning, name_of(event.range) + ": the disk does not respond");
  } else if (event.event.kind == raft::Event::Kind::kEntriesLost) {
    ready_.notices.push_back({Notice::Level::outdated, name_of(event.range) + " of store " +
                                                           options_.name + " lacks entry " +
                                                           std::to_string(event.event.index) +
                                                           ", which this node has acknowledged"});
  }
}

// -- the replicas ---------------------------------------------------------------------------------

/// There is one for each range that has a state.
void Store::match_replicas() {
  for (const auto& [id, range] : host_->ranges()) {
    if (!range->initialised() || replicas_.contains(id)) continue;
    replicas_[id] = application_.make_replica(id);
    ready_.replicas.emplace_back(id, true);
  }
  for (auto at = replicas_.begin(); at != replicas_.end();) {
    const RangeId id = (at++)->first;
    const auto range = host_->ranges().find(id);
    if (range == host_->ranges().end() || !range->second->initialised()) end_replica(id);
  }
}

void Store::end_replica(RangeId range) {
  replicas_.extract(range).mapped()->gone();
  ready_.replicas.emplace_back(range, false);
}

bool Store::apply() {
  if (!host_) return false;
  match_replicas();
  const bool rebuilt = rebuild_some();
  if (!host_) return false;
  const std::vector<RangeId> due = host_->to_apply();
  for (const RangeId id : due) {
    store::DataBatch batch =
        host_->apply(id, options_.apply_bytes, [this] { return data_.allocate_space(); });
    upkeep_.applied(batch);
    if (options_.in_memory && !options_.reads_data) batch.writes.clear();
    if (fail(data_.write(batch))) return false;
    range::Range* range = host_->find(id);
    if (range == nullptr) continue;  // it was told that it is removed
    if (!range->halted()) {
      publish(*range);
      continue;
    }
    // In a cluster its other replicas go on.
    notice(options_.alone ? Notice::Level::fatal : Notice::Level::critical,
           name_of(id) + " stands still here: " + range->halted()->message +
               ". Please report that. A newer release may apply the entry; in a cluster `skald ctl "
               "skip` leaves it out");
  }
  return rebuilt || !due.empty();
}

bool Store::rebuild_some() {
  const std::vector<RangeId> due = host_->to_rebuild();
  for (const RangeId id : due) {
    range::Range& range = *host_->find(id);
    const Status read =
        replica(id)->rebuild(range, data_, kRebuildRecords / due.size() + 1, ready_);
    if (!read) {
      notice(Notice::Level::fatal, name_of(id) + " cannot be read: " + read.error().message);
      fail(read);
      return false;
    }
    if (!range.needs_rebuild()) publish(range);
  }
  return !due.empty();
}

/// Matches see the range's state from now on: only then may its replies leave.
void Store::publish(range::Range& range) {
  learn(range.descriptor());
  const RangeId id = range.key().range;
  replica(id)->applied(range);
  if (!options_.alone) host_->published(id, range.applier().applied().index);
}

// -- the end of a round ---------------------------------------------------------------------------

void Store::end_round() {
  application_.on_round_end();
  requests_.flush(ready_);
  if (has_started_ || !may_serve()) return;
  has_started_ = true;
  Started started;
  for (const auto& [id, range] : host_->ranges()) {
    if (!range->initialised()) continue;
    placement_.learn(range->descriptor());
    started.stamp_us = std::max(started.stamp_us, range->applier().stamp_us());
    started.ended = std::max(started.ended, range->applier().lanes().ended(node()));
  }
  for (const auto& [id, range] : placement_.known().ranges()) started.ranges.push_back(range);
  ready_.started = std::move(started);
  application_.on_started();
}

/// Alone: every range leads. In a cluster: every range has a leader, and the replicas that this
/// node matches on have their leases.
bool Store::may_serve() {
  if (!host_ || !host_->to_rebuild().empty()) return false;
  if (options_.alone) return leads_all(*host_);
  const bool needs_leases = options_.host.range.serve_lease_us != 0;
  return placement_.all_led() && (!needs_leases || serves_all(*host_, environment_.now_us()));
}

}  // namespace skald::host
