#include "mqtt/queue/due_order.h"

namespace skald::queue {

void DueOrder::set(Place place, Offset offset, bool waits) {
  if (place == 0) return;
  all_.emplace(place, offset);
  waits ? void(waiting_.emplace(place, offset)) : void(waiting_.erase({place, offset}));
  review(start_of(place));
}

void DueOrder::remove(Place place, Offset offset) {
  if (all_.erase({place, offset}) == 0) return;
  waiting_.erase({place, offset});
  review(start_of(place));
}

bool DueOrder::is_behind(Place place) const {
  const auto first = all_.lower_bound({start_of(place), 0});
  return first != all_.end() && first->first < place;
}

Offset DueOrder::next() const {
  return ready_.empty() ? kNoOffset : waiting_.lower_bound({*ready_.begin(), 0})->second;
}

void DueOrder::review(Place line) {
  const auto first = waiting_.lower_bound({line, 0});
  if (first != waiting_.end() && start_of(first->first) == line && !is_behind(first->first)) {
    ready_.insert(line);
  } else {
    ready_.erase(line);
  }
}

}  // namespace skald::queue
