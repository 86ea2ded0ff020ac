#include "kv/range/replica_log.h"

#include <algorithm>
#include <utility>

namespace skald::range {
namespace {

/// Disk-only entries are tracked in runs of about this size. The log is truncated only between
/// runs.
constexpr std::uint64_t kRunBytes = 4 << 20;

}  // namespace

void ReplicaLog::forget_held() {
  base_ = {memory_.first_index() - 1, *memory_.term(memory_.first_index() - 1)};
  held_.clear();
  held_bytes_ = 0;
  fetched_ = {};
}

void ReplicaLog::reset(raft::Index index, raft::Term term) {
  memory_.reset(index, term);
  forget_held();
}

std::optional<raft::Term> ReplicaLog::term(raft::Index index) const {
  if (index < base_.index || index + 1 >= memory_.first_index()) return memory_.term(index);
  if (index == base_.index) return base_.term;
  return std::ranges::lower_bound(held_, index, {}, &Run::index)->term;
}

raft::Fetch ReplicaLog::entries(raft::Index low, raft::Index high, std::size_t bytes_max) const {
  if (low < first_index() || low >= memory_.first_index()) {
    return memory_.entries(low, high, bytes_max);
  }
  if (low >= fetched_.first_index() && low <= fetched_.last_index()) {
    return fetched_.entries(low, std::min(high, fetched_.last_index() + 1), bytes_max);
  }
  wanted_ = low;
  return {raft::Fetch::Status::kPending, {}};
}

void ReplicaLog::move_to_disk(raft::Index index) {
  if (index < memory_.first_index()) return;
  for (raft::Index leaving = memory_.first_index(); leaving <= index; ++leaving) {
    const raft::Entry& entry = memory_.at(leaving);
    if (held_.empty() || held_.back().term != entry.term || held_.back().bytes >= kRunBytes) {
      held_.push_back({.term = entry.term});
    }
    held_.back().index = entry.index;
    held_.back().bytes += entry.bytes();
    held_bytes_ += entry.bytes();
  }
  memory_.compact(index);
}

bool ReplicaLog::cut(raft::Index index, std::uint64_t bytes_max) {
  const raft::Index before = base_.index;
  for (; !held_.empty() && held_.front().index <= index; held_.pop_front()) {
    base_ = held_.front();
    held_bytes_ -= base_.bytes;
  }
  if (held_.empty() || held_bytes_ > bytes_max) forget_held();
  return base_.index != before;
}

std::optional<raft::Index> ReplicaLog::take_wanted() {
  const raft::Index wanted = std::exchange(wanted_, 0);
  if (wanted < first_index() || std::exchange(is_fetching_, true)) return std::nullopt;
  return wanted;
}

void ReplicaLog::fetched(std::vector<raft::Entry> entries) {
  is_fetching_ = false;
  if (entries.empty()) return;
  fetched_.reset(entries.front().index - 1, 0);
  fetched_.append(entries);
}

}  // namespace skald::range
