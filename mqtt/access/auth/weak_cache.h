// Lets the holders of equal objects share one, for as long as any of them keeps it alive.
//
// Clients share their rules by it. It has a fixed number of slots, so it does not grow with the
// users. If another object has taken a slot, later holders share a second copy.
#pragma once

#include <memory>
#include <vector>

namespace skald::auth {

template <class T>
class WeakCache {
 public:
  /// Returns an earlier object that equals `object`, or else that one.
  std::shared_ptr<const T> share(std::size_t hash, std::shared_ptr<const T> object) {
    slots_.resize(kSlots);
    std::weak_ptr<const T>& slot = slots_[hash % kSlots];
    if (auto same = slot.lock(); same && *same == *object) return same;
    slot = object;
    return object;
  }

 private:
  static constexpr std::size_t kSlots = 1024;

  std::vector<std::weak_ptr<const T>> slots_;
};

}  // namespace skald::auth
