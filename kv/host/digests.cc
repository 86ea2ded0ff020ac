#include "kv/host/digests.h"

#include "config/base/coding.h"
#include "kv/store/crc32c.h"

namespace skald::host {

bool Digests::has(const range::Range& range, std::uint64_t scrub_ms) const {
  const auto found = taken_.find(range.key().range);
  return found != taken_.end() && found->second.first == range.id() &&
         found->second.second.scrub_ms >= scrub_ms;
}

Status Digests::applied(const Replica& replica, store::DataStore& data) {
  const range::Applier& applier = replica.range().applier();
  const std::uint64_t scrub_ms = applier.mark();
  if (scrub_ms == 0 || scrub_ms < done_ms_ || has(replica.range(), scrub_ms)) return {};
  if (const auto at = reading_.find(replica.id());
      at != reading_.end() && at->second.digest.scrub_ms >= scrub_ms)
    return {};
  auto snapshot = data.snapshot(replica.id());
  SKALD_RETURN_IF_ERROR(snapshot);
  reading_[replica.id()] = {{replica.id(), scrub_ms, applier.applied().index},
                            std::move(*snapshot)};
  return {};
}

/// A range without a leader is left out, so that the scrub ends.
const range::Range* Digests::next_mark(const Replicas& replicas, const ScrubOrder& order,
                                       std::uint64_t now_ms) {
  if (order.since_ms <= done_ms_ || is_reading() || now_ms < mark_again_ms_) return nullptr;
  for (const auto& [id, replica] : replicas) {
    const range::Range& range = replica->range();
    if (!replica->has_machine() || range.halted() || !range.raft().leader() ||
        has(range, order.since_ms))
      continue;
    mark_again_ms_ = now_ms + timing::kRequestTimeoutUs / 1000;
    return &range;
  }
  std::erase_if(taken_, [&replicas](const auto& one) { return !replicas.contains(one.first); });
  done_ms_ = order.since_ms;
  return nullptr;
}

Status Digests::read(const Replicas& replicas) {
  constexpr std::uint64_t kDigestSliceBytes = 256 << 10;
  auto first = reading_.extract(reading_.begin());
  auto& [digest, snapshot, from] = first.mapped();
  const auto replica = replicas.find(digest.range);
  if (replica == replicas.end()) return {};
  auto chunk = snapshot->read(store::DataSnapshot::Part::kData, from, kDigestSliceBytes);
  SKALD_RETURN_IF_ERROR(chunk);
  for (auto& [key, value] : chunk->items) {
    replica->second->uncompress(key, value);
    put_varint(key, key.size());
    put_varint(key, value.size());
    digest.hash = store::crc32c(value, store::crc32c(key, digest.hash));
  }
  if (chunk->next) {
    from = std::move(*chunk->next);
    reading_.insert(std::move(first));
  } else {
    taken_[digest.range] = {snapshot->record().replica, digest};
    mark_again_ms_ = 0;
  }
  return {};
}

void Digests::add_to(landscape::StoreAnnouncement& says, const Replicas& replicas) const {
  says.scrubbed_ms = done_ms_;
  for (const auto& [id, replica] : replicas) {
    const range::Range& range = replica->range();
    if (!range.initialised() || !has(range, 0)) continue;
    landscape::Digest& digest = says.digests.emplace_back(taken_.at(id).second);
    if (!range.leads()) continue;
    for (const range::Replica& member : range.descriptor().replicas) {
      const auto follower = range.raft().progress().find(member.id);
      const bool has_mark = member.id == range.id() ? range.raft().stable() >= digest.index
                                                    : follower != range.raft().progress().end() &&
                                                          follower->second.match >= digest.index;
      if (has_mark) digest.holders.push_back(member.store);
    }
  }
}

}  // namespace skald::host
