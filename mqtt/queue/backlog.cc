#include "mqtt/queue/backlog.h"

#include "mqtt/queue/codec.h"

namespace skald::queue {

std::optional<Offset> Backlog::oldest() const {
  if (waiting() == 0) return std::nullopt;
  return returned_.empty() ? header_.head : std::min(*returned_.begin(), header_.head);
}

Returned& Backlog::give_back(Offset offset) {
  returned_.insert(offset);
  changed_.insert(offset);
  return histories_[offset];
}

void Backlog::finish(Offset offset, Counter reason) {
  if (histories_.erase(offset) == 1) {
    returned_.erase(offset);
    changed_.insert(offset);
  }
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
  header_.counters.*reason += segments_.drop_fresh(end);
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
  returned_.insert(offset);
  return segments_.keep(offset);
}

}  // namespace skald::queue
