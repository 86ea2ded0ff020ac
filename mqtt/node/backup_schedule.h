// Decides when a node makes its next backup, and which old ones it deletes.
//
// A pure value. Times are wall time, in seconds since 1970. One backup is wanted in each interval.
// The existing files are the only lasting state, so a node that was down at the beginning of an
// interval catches up when it starts, and a restart makes no second backup.
#pragma once

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <set>
#include <utility>
#include <vector>

#include "config/backup.h"
#include "config/options.h"

namespace skald::node {

class BackupSchedule {
 public:
  /// The pause after a failure. It doubles with each further one, and ends with the interval.
  static constexpr std::uint64_t kRetryS = 15;

  /// Requires: `options` are valid.
  explicit BackupSchedule(const config::BackupOptions& options)
      : interval_s_(options.interval_s),
        offset_s_(*config::second_of_day(options.at) % interval_s_),
        keep_(options.keep) {}

  /// Sets the times at which the existing backups began.
  void found(std::set<std::uint64_t> made) { made_ = std::move(made); }

  /// The newest backup; 0 if there is none. One from the future does not count, because a clock
  /// that was wrong would otherwise stop all backups.
  std::uint64_t last_s(std::uint64_t now_s) const {
    const auto later = made_.upper_bound(now_s);
    return later == made_.begin() ? 0 : *std::prev(later);
  }
  /// When the next backup is due; `now_s` if that is now.
  std::uint64_t next_s(std::uint64_t now_s) const {
    const std::uint64_t begin_s =
        now_s - std::min(now_s, (now_s + interval_s_ - offset_s_) % interval_s_);
    const std::uint64_t end_s = begin_s + interval_s_;
    if (last_s(now_s) != 0 && last_s(now_s) >= begin_s) return end_s;
    if (pause_s_ == 0 || failed_s_ < begin_s || failed_s_ > now_s) return now_s;
    return std::clamp(failed_s_ + pause_s_, now_s, end_s);
  }
  void failed(std::uint64_t now_s) {
    failed_s_ = now_s;
    pause_s_ = std::min(std::max(kRetryS, 2 * pause_s_), interval_s_);
  }
  /// Notes a verified backup. Returns the older ones to delete, which it forgets.
  std::vector<std::uint64_t> succeeded(std::uint64_t began_s) {
    pause_s_ = 0;
    const auto newest = made_.insert(began_s).first;
    std::vector<std::uint64_t> surplus;
    for (auto older = static_cast<std::uint64_t>(std::distance(made_.begin(), newest));
         older >= keep_; --older)
      surplus.push_back(made_.extract(made_.begin()).value());
    return surplus;
  }
  std::size_t size() const { return made_.size(); }

 private:
  std::uint64_t interval_s_;
  std::uint64_t offset_s_;
  std::uint64_t keep_;
  std::set<std::uint64_t> made_;
  std::uint64_t failed_s_ = 0;
  std::uint64_t pause_s_ = 0;  // 0 unless the last try has failed
};

}  // namespace skald::node
