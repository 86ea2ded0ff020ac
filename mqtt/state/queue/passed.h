// The offsets that one member of a queue has passed (Outcome::passed), as intervals.
//
// An interval may also cover messages that have left the queue. A member is offered the oldest
// messages first, so its intervals join, and any number of passed messages takes only a few. The
// gaps are mostly the open claims of other members.
#pragma once

#include <algorithm>
#include <cstddef>
#include <vector>

#include "mqtt/state/queue/types.h"

namespace skald::queue {

class Passed {
 public:
  /// The most intervals that compact() leaves; see horizon().
  static constexpr std::size_t kMaxRuns = 2 * kMaxCredit;

  bool empty() const { return runs_.empty(); }
  bool is_full() const { return runs_.size() >= kMaxRuns; }
  /// The member must get no message from this offset on, because there is no room to remember that
  /// it has passed it. Mostly kNoOffset.
  Offset horizon() const { return is_full() ? runs_.back().to : kNoOffset; }

  bool contains(Offset offset) const { return next_inside(offset) == offset; }
  /// The first offset from `from` on that is in the set, or kNoOffset.
  Offset next_inside(Offset from) const {
    const auto run = std::ranges::upper_bound(runs_, from, {}, &Run::to);
    return run == runs_.end() ? kNoOffset : std::max(from, run->from);
  }
  /// The first offset from `from` on that is not in the set.
  Offset next_outside(Offset from) const {
    const auto run = std::ranges::upper_bound(runs_, from, {}, &Run::to);
    return run != runs_.end() && run->from <= from ? run->to : from;
  }

  void add(Offset offset) {
    const auto run = std::ranges::lower_bound(runs_, offset, {}, &Run::to);
    if (run == runs_.end() || run->from > offset + 1) {
      runs_.insert(run, {offset, offset + 1});
      return;
    }
    *run = {std::min(run->from, offset), std::max(run->to, offset + 1)};
    if (const auto next = std::next(run); next != runs_.end() && next->from == run->to) {
      run->to = next->to;
      runs_.erase(next);
    }
  }
  /// Joins the intervals that no message separates, and forgets those beyond kMaxRuns.
  /// has_message(from, to) says whether the queue has a message in [from, to). Returns true if the
  /// set has changed.
  bool compact(auto&& has_message) {
    std::size_t kept = 0;
    for (const Run run : runs_) {
      if (kept > 0 && !has_message(runs_[kept - 1].to, run.from)) {
        runs_[kept - 1].to = run.to;
      } else {
        runs_[kept++] = run;
      }
    }
    const std::size_t before = runs_.size();
    runs_.resize(std::min(kept, kMaxRuns));
    return runs_.size() != before;
  }

  void fields(auto& f) {
    Offset before = 0;
    f.list(runs_, [&](Run& run) {
      const Offset lowest = before == 0 ? 0 : before + 1;
      f.delta(run.from, before);
      f.delta(run.to, before);
      f.check(lowest <= run.from && run.from < run.to && run.to != kNoOffset);
    });
  }

 private:
  struct Run {
    Offset from = 0;
    Offset to = 0;  // exclusive
  };

  std::vector<Run> runs_;  // sorted; no two overlap or touch
};

}  // namespace skald::queue
