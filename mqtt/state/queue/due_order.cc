#include "mqtt/state/queue/due_order.h"

namespace skald::queue {

void DueOrder::set(Place place, Offset offset, bool waits) {
  if (place == 0) return;
  all_.emplace(place, offset);
  waits ? void(waiting_.emplace(place, offset)) : void(waiting_.erase({place, offset}));
  review(start_of(place));
}

void DueOrder::remove(Place place, Offset offset) {
  if (place == 0 || all_.erase({place, offset}) == 0) return;
  waiting_.erase({place, offset});
  review(start_of(place));
}

bool DueOrder::is_behind(Place place) const {
  const auto first = all_.lower_bound({start_of(place), 0});
  return first != all_.end() && first->first < place;
}

Offset DueOrder::next(absl::FunctionRef<bool(unsigned)> has_room) const {
  auto at = ready_.begin();
  while (at != ready_.end() && !has_room(std::get<0>(*at)))
    at = ready_.lower_bound({std::get<0>(*at) + 1, 0, 0});
  return at == ready_.end() ? kNoOffset : std::get<2>(*at);
}

void DueOrder::review(Place line) {
  if (const auto old = ready_of_.find(line); old != ready_of_.end()) {
    ready_.erase(old->second);
    ready_of_.erase(old);
  }
  const auto first = waiting_.lower_bound({line, 0});
  if (first == waiting_.end() || start_of(first->first) != line || is_behind(first->first)) return;
  ready_.insert(
      ready_of_[line] = {topic_of(line), static_cast<std::uint32_t>(first->first), first->second});
}

}  // namespace skald::queue
