// Holds values under ids that it chooses, such as the context of calls that await their answers.
//
// An id names its slot, and the slot that was freed last is used first. So a lookup needs no hash,
// and values that come and go in order stay close together in memory, which a hash table scatters.
// The memory is that of the most values that it has held at once.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "config/base/assert.h"

namespace skald {

template <class T>
class Slots {
 public:
  /// Returns the new value's id. It is not 0, and differs from the 2^36 - 1 ids before it.
  /// Invalidates references to the other values.
  template <class... Arguments>
  std::uint64_t add(Arguments&&... arguments) {
    if (free_.empty()) {
      SKALD_ASSERT(slots_.size() < kIndexMask);
      free_.push_back(static_cast<std::uint32_t>(slots_.size()));
      slots_.emplace_back();
    }
    const std::uint64_t index = free_.back();
    free_.pop_back();
    slots_[index].value.emplace(std::forward<Arguments>(arguments)...);
    return slots_[index].id = ++added_ << kIndexBits | (index + 1);
  }

  /// Null if the value has been erased, and for the id 0.
  T* find(std::uint64_t id) {
    const std::size_t index = index_of(id);
    return index < slots_.size() && slots_[index].id == id ? &*slots_[index].value : nullptr;
  }
  /// Both require that the value is there.
  T& at(std::uint64_t id) {
    T* const value = find(id);
    SKALD_ASSERT(value != nullptr);
    return *value;
  }
  void erase(std::uint64_t id) {
    SKALD_ASSERT(find(id) != nullptr);
    const std::size_t index = index_of(id);
    slots_[index].id = 0;
    slots_[index].value.reset();
    free_.push_back(static_cast<std::uint32_t>(index));
  }

  std::size_t size() const { return slots_.size() - free_.size(); }

 private:
  static constexpr unsigned kIndexBits = 28;
  static constexpr std::uint64_t kIndexMask = (std::uint64_t{1} << kIndexBits) - 1;
  struct Slot {
    std::uint64_t id = 0;  // 0: free
    std::optional<T> value;
  };

  static std::size_t index_of(std::uint64_t id) { return (id & kIndexMask) - 1; }

  std::vector<Slot> slots_;
  std::vector<std::uint32_t> free_;
  std::uint64_t added_ = 0;
};

}  // namespace skald
