#include "mqtt/queue/backlog.h"

#include <algorithm>

#include "mqtt/queue/codec.h"

namespace skald::queue {

std::optional<Offset> Backlog::oldest() const {
  if (waiting() == 0) return std::nullopt;
  return std::min(
      {returned_.empty() ? kNoOffset : *returned_.begin(), segments_.next_parked(0), header_.head});
}

std::vector<Offset> Backlog::first_waiting(std::size_t count) const {
  std::vector<Offset> found = segments_.first_fresh(count);
  std::copy_n(returned_.begin(), std::min<std::size_t>(count, returned_.size()),
              std::back_inserter(found));
  for (Offset from = 0, left = std::min<Offset>(count, segments_.parked()); left > 0; --left)
    from = found.emplace_back(segments_.next_parked(from)) + 1;
  std::ranges::sort(found);
  found.resize(std::min(count, found.size()));
  return found;
}

void Backlog::park(Offset offset) {
  returned_.erase(offset);
  segments_.set_parked(offset, true);
  segments_.unclaimed(offset);
  const Returned* history = history_of(offset);
  if (history == nullptr || history->tries > 0 || !history->passed_by.empty()) return;
  histories_.erase(offset);
  changed_.insert(offset);
}

Returned& Backlog::give_back(Offset offset) {
  segments_.unclaimed(offset);
  returned_.insert(offset);
  changed_.insert(offset);
  return histories_[offset];
}

void Backlog::finish(Offset offset, Counter reason) {
  if (histories_.erase(offset) == 1) {
    returned_.erase(offset);
    changed_.insert(offset);
  }
  segments_.set_parked(offset, false);
  segments_.release(offset);
  ++(header_.counters.*reason);
}

void Backlog::drop_oldest() {
  const Offset offset = *oldest();
  segments_.offer([offset](Offset fresh, std::uint8_t) {
    return fresh == offset ? Segments::Choice::take : Segments::Choice::stop;
  });
  finish(offset, &Counters::dropped_oldest);
}

void Backlog::drop_below(Offset end, Counter reason) {
  while (!returned_.empty() && *returned_.begin() < end) finish(*returned_.begin(), reason);
  for (auto at = histories_.begin(); at != histories_.end() && at->first < end;) {
    const Offset offset = (at++)->first;
    if (segments_.is_parked(offset)) finish(offset, reason);
  }
  header_.counters.*reason += segments_.drop_parked(end);
  header_.counters.*reason += segments_.drop_fresh(end);
}

void Backlog::sweep(std::uint64_t now_ms, std::string_view prefix, Writes& writes) {
  const auto drop = [this](Offset offset) {
    const bool waits = returned_.contains(offset) || segments_.is_parked(offset);
    if (waits) finish(offset, &Counters::dropped_expired);
    return waits;
  };
  const std::uint64_t fresh = segments_.sweep(now_ms, drop, prefix, writes);
  header_.counters.dropped_expired += fresh;
}

void Backlog::write(std::string_view prefix, Writes& writes, std::size_t writes_max,
                    std::uint32_t level) {
  segments_.write(prefix, writes, writes_max, level);
  for (const Offset offset : changed_) {
    std::string key = key_of(prefix, Tag::returned, offset);
    const Returned* history = history_of(offset);
    history == nullptr ? erase(writes, std::move(key))
                       : put(writes, std::move(key), encoded(*history, level));
  }
  changed_.clear();
}

bool Backlog::load(Offset offset, Returned history) {
  histories_.emplace(offset, std::move(history));
  if (segments_.is_parked(offset)) return true;
  returned_.insert(offset);
  return segments_.keep(offset);
}

}  // namespace skald::queue
