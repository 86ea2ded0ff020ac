// The pending report of a consumer to its queue: the outcomes of its claims, and a new credit.
//
// A pure value, owned by the consumer. Bounded by its credit.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "mqtt/state/queue/types.h"

namespace skald::broker {

class Settlement {
 public:
  explicit Settlement(queue::ConsumerId consumer) : next_{consumer} {}

  void add(std::uint64_t claim, queue::Outcome outcome) {
    next_.add(claim, outcome);
    has_passed_ |= outcome == queue::Outcome::passed;
    ++outcomes_;
  }
  /// Adds the reason for which a sink has discarded the claim.
  void add_words(std::uint64_t claim, std::string_view words) {
    next_.words.emplace_back(claim, words);
  }
  /// Holds a rejected claim back until take_held(), if the queue itself would retry it at once.
  void hold(std::uint64_t claim) { held_.push_back(claim); }
  std::vector<std::uint64_t> take_held() { return std::exchange(held_, {}); }
  /// Returns true if the queue must be told: the credit has changed, and `is_told` is not set.
  bool set_credit(std::uint32_t credit, bool is_told) {
    if (std::exchange(credit_, credit) == credit || is_told) return false;
    next_.credit = credit;
    return true;
  }
  /// Returns the next request to the queue, and begins a new one.
  queue::Settle take() {
    outcomes_ = 0;
    return std::exchange(next_, {next_.consumer});
  }

  const queue::ConsumerId& consumer() const { return next_.consumer; }
  bool has_outcomes() const { return outcomes_ > 0; }
  /// True if the outcomes would give back half of the credit, or of a lower `prefetch` (0: none).
  bool is_half_full(std::uint32_t prefetch) const {
    return 2 * outcomes_ >= (prefetch == 0 ? credit_ : std::min(credit_, prefetch));
  }
  bool empty() const { return outcomes_ == 0 && held_.empty(); }
  /// True if any outcome so far was queue::Outcome::passed.
  bool has_passed() const { return has_passed_; }

 private:
  queue::Settle next_;
  std::vector<std::uint64_t> held_;
  std::uint32_t outcomes_ = 0;  // the number of claims in next_
  std::uint32_t credit_ = 1;
  bool has_passed_ = false;
};

}  // namespace skald::broker
