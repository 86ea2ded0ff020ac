// The highest retain number that a loop has delivered on each topic, in a table of fixed size.
//
// Topics are known by a hash, and share slots. A slot is exact for the topic with its highest
// number, and has one bound for all others. So an answer is never too low, and it is too high only
// if two other topics of the slot have had higher numbers.
//
// Owned by RetainedRepeats. It takes no memory before its first use.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

namespace skald::broker {

class NewestNumbers {
 public:
  /// In a flood, the batch of one loop overtakes some thousand messages of another.
  static constexpr std::size_t kSlots = 1 << 14;

  /// Notes a delivery, and returns at least the highest number of that topic, `number` included.
  std::uint64_t add(std::uint64_t hash, std::uint64_t number) {
    if (slots_.empty()) slots_.resize(kSlots);
    Slot& slot = slots_[hash % kSlots];
    const auto topic = static_cast<std::uint32_t>(hash >> 32);
    const bool is_first = slot.topic == topic;
    std::uint64_t others = slot.number - slot.lead;
    const std::uint64_t newest = std::max(number, is_first ? slot.number : others);
    if (!is_first) others = std::max(others, std::min(number, slot.number));
    if (number > slot.number) slot = {.number = number, .topic = topic};
    slot.lead = static_cast<std::uint32_t>(std::min<std::uint64_t>(slot.number - others, ~0U));
    return newest;
  }

  /// Starts to load the topic's slot, which is rarely in the processor's cache.
  void prefetch(std::uint64_t hash) const {
    if (!slots_.empty()) __builtin_prefetch(&slots_[hash % kSlots], 1);
  }

 private:
  struct Slot {
    std::uint64_t number = 0;
    std::uint32_t topic = 0;  // the upper half of the hash of the topic that has had `number`
    std::uint32_t lead = 0;   // all other topics are at least this far below `number`
  };

  std::vector<Slot> slots_;
};

}  // namespace skald::broker
