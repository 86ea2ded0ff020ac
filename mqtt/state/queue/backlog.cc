#include "mqtt/state/queue/backlog.h"

#include <algorithm>

#include "mqtt/state/queue/codec.h"

namespace skald::queue {

std::optional<Offset> Backlog::oldest() const {
  if (waiting() == 0) return std::nullopt;
  const auto first_of = [](const auto& set) { return set.empty() ? kNoOffset : *set.begin(); };
  return std::min(
      {first_of(returned_), first_of(aside_.all()), segments_.next_parked(0), header_.head});
}

bool Backlog::has_waiting(Offset from, Offset to) const {
  for (const auto* set : {&returned_, &aside_.all()}) {
    if (const auto at = set->lower_bound(from); at != set->end() && *at < to) return true;
  }
  return segments_.has_waiting(from, to);
}

std::vector<Offset> Backlog::first_waiting(std::size_t count, Offset from) const {
  std::vector<Offset> found = segments_.first_fresh(count, from);
  for (const auto* set : {&returned_, &aside_.all()}) {
    auto at = set->lower_bound(from);
    for (std::size_t left = count; left > 0 && at != set->end(); --left) found.push_back(*at++);
  }
  for (std::size_t left = count; left > 0 && (from = segments_.next_parked(from)) != kNoOffset;
       --left)
    found.push_back(from++);
  std::ranges::sort(found);
  found.resize(std::min(count, found.size()));
  return found;
}

bool Backlog::fell_due(Offset offset, bool has_room) {
  const bool waits = !has_room || due_order_.is_behind(segments_.place_of(offset));
  line_up(offset, waits);
  if (!waits) return true;
  give_back(offset);
  set_aside(offset, Returned::Awaits::time, DueOrder::kUntilItsTurn);
  return false;
}

void Backlog::park(Offset offset) {
  returned_.erase(offset);
  segments_.set_parked(offset, true);
  segments_.unclaimed(offset);
  const Returned* history = history_of(offset);
  if (history == nullptr || history->tries > 0 || history->ends > 0 || !history->passed_by.empty())
    return;
  histories_.erase(offset);
  changed_.insert(offset);
}

Returned& Backlog::give_back(Offset offset) {
  segments_.unclaimed(offset);
  returned_.insert(offset);
  changed_.insert(offset);
  return histories_[offset];
}

void Backlog::set_aside(Offset offset, Returned::Awaits awaits, std::uint64_t until_ms) {
  returned_.erase(offset);
  changed_.insert(offset);
  Returned& history = histories_.at(offset);
  history.awaits = awaits;
  history.until_ms = until_ms;
  aside_.add(offset, history, segments_.hash_of(offset));
}

void Backlog::give_up(Offset offset, Reason reason, std::string_view words) {
  if (header_.settings.dead_letters.empty()) {
    return finish(offset, reason == Reason::rejected ? &Counters::dropped_rejected
                                                     : &Counters::dropped_deliveries);
  }
  take(offset);
  Returned& history = give_back(offset);
  history.reason = reason;
  history.words = words;
  set_aside(offset, Returned::Awaits::dead_letters);
}

void Backlog::take(Offset offset) {
  if (returned_.erase(offset) == 1) return;
  if (!aside_.all().contains(offset)) return segments_.set_parked(offset, false);
  Returned& history = histories_.at(offset);
  aside_.remove(offset, history, segments_.hash_of(offset));
  history.awaits = Returned::Awaits::nothing;
  history.until_ms = 0;
  line_up(offset, false);
  changed_.insert(offset);
}

void Backlog::finish(Offset offset, Counter reason) {
  if (history_of(offset) != nullptr) {
    take(offset);
    histories_.erase(offset);
    changed_.insert(offset);
  }
  due_order_.remove(segments_.place_of(offset), offset);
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
    if (segments_.is_parked(offset) || aside_.all().contains(offset)) finish(offset, reason);
  }
  header_.counters.*reason += segments_.drop_parked(end);
  header_.counters.*reason += segments_.drop_fresh(end);
}

void Backlog::sweep(std::uint64_t now_ms, std::string_view prefix, Writes& writes) {
  const auto drop = [this](Offset offset) {
    const bool waits =
        returned_.contains(offset) || aside_.all().contains(offset) || segments_.is_parked(offset);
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
  const Returned& loaded = histories_.emplace(offset, std::move(history)).first->second;
  if (segments_.is_parked(offset)) return true;
  if (!segments_.keep(offset)) return false;
  line_up(offset, loaded.until_ms == DueOrder::kUntilItsTurn);
  if (loaded.awaits == Returned::Awaits::nothing) {
    returned_.insert(offset);
  } else {
    aside_.add(offset, loaded, segments_.hash_of(offset));
  }
  return true;
}

bool Backlog::load_claimed(Offset offset) {
  if (returned_.erase(offset) == 0 && !segments_.keep(offset)) return false;
  line_up(offset, false);
  return true;
}

}  // namespace skald::queue
