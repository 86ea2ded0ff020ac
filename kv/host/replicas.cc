#include "kv/host/replicas.h"

#include <algorithm>
#include <string>
#include <variant>

#include "config/base/hex.h"

namespace skald::host {

namespace {

// The maximum number of records that rebuilds read in one step, across all ranges.
constexpr std::size_t kRebuildRecords = 1000;
// The ranges share Options::apply_bytes. Smaller shares than this allows would make tiny batches.
constexpr std::size_t kApplySharesMax = 16;

}  // namespace

Replica* Replicas::find(RangeId range) const {
  const auto found = all_.find(range);
  return found == all_.end() ? nullptr : found->second.get();
}

void Replicas::match() {
  const std::uint64_t version = host_ ? host_->version() : 0;
  if (std::exchange(matched_, version) == version) return;
  std::erase_if(all_, [this](const auto& one) {
    const auto& [id, replica] = one;
    if (host_ && host_->ranges().contains(id) &&
        host_->ranges().at(id).get() == &replica->range()) {
      return false;
    }
    if (!host_) {
      const raft::Index applied =
          replica->has_machine() ? replica->range().applier().applied().index : 0;
      shown_[id] = std::max(applied, replica->replays_to());
    }
    replica->end();
    changes_.emplace_back(id, nullptr);
    return true;
  });
  if (!host_) return;
  for (const auto& [id, range] : host_->ranges()) {
    if (all_.contains(id)) continue;
    changes_.emplace_back(id, all_[id] = application_.make_replica(range));
    // An entry that the log lacks was promised to nobody, or comes with the next serve lease.
    if (const auto shown = shown_.extract(id))
      all_[id]->replay_to(std::min(shown.mapped(), range->raft().last_index()));
  }
}

/// Drops the ticks of idle ranges, but only on a standalone node. In a cluster even an idle range
/// needs ticks, for heartbeats and elections.
Mail& Replicas::take_mail(std::uint64_t wall_ms) {
  match();
  mail_.replicas.clear();
  mail_.replicas.swap(changes_);
  host_ ? host_->take_inputs(mail_.inputs) : mail_.inputs.clear();
  if (!options_.alone) return mail_;
  const auto is_tick = [](const auto& input) {
    return std::holds_alternative<range::Ticked>(input);
  };
  std::erase_if(mail_.inputs, [&](const auto& one) {
    return std::ranges::all_of(one.second, is_tick) && find(one.first)->is_idle(wall_ms);
  });
  return mail_;
}

void Replicas::tell(Notice::Level level, RangeId id, const std::string& text) {
  ready_.notice(level, options_.name, "range " + hex_id(id.value) + text);
}

/// In a cluster, the range's other replicas continue. A single node cannot serve without the range,
/// so it exits. Its next start meets the entry again, and waits for an operator.
void Replicas::report_halt(RangeId id, const std::string& why, bool has_started) {
  const bool lacks_level = why.contains("needs level");
  const bool exits = options_.alone && (has_started || lacks_level);
  const std::string advice =
      why.ends_with(kOldLevelAdvice) ? ""
      : lacks_level
          ? ". Install the later release of Skald"
          : std::string(". Please report this. A newer release may be able to apply the entry; ") +
                (exits ? "after a restart, " : "") + "`skald ctl skip " + hex_id(id.value) +
                "` skips it";
  tell(exits ? Notice::Level::fatal : Notice::Level::critical, id,
       " is halted here: " + why + advice);
  if (options_.alone && !exits) ready_.waits_for = ready_.notices.back().text;
}

Result<bool> Replicas::apply(store::DataStore& data, Digests& digests, bool has_started) {
  match();
  const std::vector<RangeId> to_rebuild = host_->to_rebuild();
  for (const RangeId id : to_rebuild) {
    Replica& replica = *find(id);
    const Status read = replica.rebuild(data, kRebuildRecords / to_rebuild.size() + 1, ready_);
    if (!read) {
      // After a failed write, such as a flush on a full disk, the store reopens its data instead.
      if (data.status() && !read.error().is_damage)
        tell(Notice::Level::fatal, id, " cannot be read: " + read.error().message);
      return read.error();
    }
    if (replica.has_machine()) publish(replica);
  }
  to_apply_ = host_->to_apply(std::move(to_apply_));
  for (const RangeId id : to_apply_) {
    const std::size_t bytes = options_.apply_bytes / std::min(to_apply_.size(), kApplySharesMax);
    store::DataBatch& batch = host_->apply(id, bytes, [&data] { return data.allocate_space(); });
    maintenance_.applied(batch, find(id));
    if (options_.in_memory && !options_.reads_data) batch.writes.clear();
    SKALD_RETURN_IF_ERROR(data.write(batch));
    Replica& replica = *find(id);
    SKALD_RETURN_IF_ERROR(digests.applied(replica, data));
    for (const store::DataWrite& write : batch.writes) {
      if (write.value || options_.in_memory) continue;
      if (const auto bulk = replica.bulk_prefix(write.key); !bulk.empty())
        maintenance_.erased_bulk(write, bulk);
    }
    batch.clear();
    if (const auto& halted = replica.range().halted()) {
      report_halt(id, halted->message, has_started);
    } else {
      publish(replica);
    }
  }
  return !to_rebuild.empty() || !to_apply_.empty();
}

/// Makes the range's applied state visible to topic matching. This must happen before the commands
/// are answered, so that a match after a reply sees the change.
void Replicas::publish(Replica& replica) {
  placement_.learn(replica.range().descriptor());
  if (replica.is_replaying()) return;
  replica.applied();
  if (!options_.alone) host_->published(replica.id(), replica.range().applier().applied().index);
}

}  // namespace skald::host
