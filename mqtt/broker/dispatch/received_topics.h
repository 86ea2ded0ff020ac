// Remembers which topics have had receivers for a while, so that their loss can be a problem. A
// topic that nobody ever read is none.
//
// Owned by Dispatch. Bound: it holds a sample of kSlots topics, as hashes.
#pragma once

#include <cstdint>
#include <vector>

namespace skald::dispatch {

class ReceivedTopics {
 public:
  static constexpr std::size_t kSlots = 4096;
  /// A topic counts if its messages have found receivers over this time.
  static constexpr std::uint64_t kUsualMs = 60'000;
  /// After this time without a receiver, that counts as normal.
  static constexpr std::uint64_t kForgetMs = 3'600'000;
  /// It is enough to call received() this often for a topic.
  static constexpr std::uint64_t kStepMs = 5000;

  void received(std::uint64_t hash, std::uint64_t now_ms) {
    slots_.resize(kSlots);
    Slot& slot = slots_[hash % kSlots];
    if (slot.hash == 0 || now_ms >= slot.last_ms + kForgetMs) slot = {hash, now_ms};
    if (slot.hash == hash) slot.last_ms = now_ms;
  }
  bool is_usually_received(std::uint64_t hash, std::uint64_t now_ms) const {
    if (slots_.empty()) return false;
    const Slot& slot = slots_[hash % kSlots];
    return slot.hash == hash && slot.last_ms >= slot.first_ms + kUsualMs &&
           now_ms < slot.last_ms + kForgetMs;
  }

 private:
  struct Slot {
    std::uint64_t hash = 0;
    std::uint64_t first_ms = 0;
    std::uint64_t last_ms = 0;
  };

  std::vector<Slot> slots_;
};

}  // namespace skald::dispatch
