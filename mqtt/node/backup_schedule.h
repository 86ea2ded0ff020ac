// Decides when a node makes its next backup, and which old ones it deletes.
//
// A pure value. Times are wall time, in seconds since 1970. One backup is wanted in each interval.
// That is judged by the existing files, so a node that was down at the beginning of an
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

/// A node stores this record beside its backups, so that it outlasts the node's data.
struct BackupNotes {
  std::uint64_t origin = 0;    ///< the id of the cluster or single node that was backed up last
  std::uint64_t spared_s = 0;  ///< backups up to this one are of other data, and are never deleted
  std::uint64_t sent_s = 0;    ///< the last backup for which `[backup] command` has succeeded
  std::uint64_t writer = 0;    ///< the id of the node; 0 in older notes

  /// True if the existing backups are of data that neither this cluster nor this node is. Unless
  /// that was meant (records::own_data_key()), the node has started without its data.
  bool are_of_other_data(std::uint64_t cluster, std::uint64_t node) const {
    return origin != 0 && origin != cluster && origin != node;
  }
  /// Call it once the node serves. A single node that has founded a cluster, or the last node of a
  /// cluster that runs alone, has the same data under another id. True if the notes have changed.
  bool follow(std::uint64_t cluster, std::uint64_t node) {
    if (writer != node && (origin == 0 || are_of_other_data(cluster, node))) return false;
    const BackupNotes before = *this;
    claim(cluster, node);
    return origin != before.origin || writer != before.writer;
  }
  /// Call it before a backup follows the one of `last_s`. Restored or new data has a new id, and
  /// its backups must not displace the earlier ones. Returns true in that case, and also for
  /// backups without notes, whose origin is unknown.
  bool continue_with(std::uint64_t cluster, std::uint64_t node, std::uint64_t last_s,
                     std::uint64_t now_s) {
    if (spared_s > now_s) spared_s = last_s;  // a clock that was ahead would spare all for years
    const std::uint64_t before = origin;
    claim(cluster, node);
    const bool differs = origin != before && last_s > spared_s;
    if (differs) spared_s = last_s;
    return differs;
  }

 private:
  void claim(std::uint64_t cluster, std::uint64_t node) {
    origin = cluster != 0 ? cluster : node;
    writer = node;
  }
};

class BackupSchedule {
 public:
  /// The pause after a failure. It doubles with each further one, and ends with the interval.
  static constexpr std::uint64_t kRetryS = 15;
  static constexpr std::uint64_t kCommandRetryS = 60;
  /// A step of the clock beyond kLeapS puts it in doubt for kDoubtS, as such a gap at a start does.
  static constexpr std::uint64_t kLeapS = 30 * 86'400, kDoubtS = 86'400;

  /// Requires: `options` are valid.
  explicit BackupSchedule(const config::BackupOptions& options)
      : interval_s_(options.interval_s),
        offset_s_(*config::second_of_day(options.at) % interval_s_),
        keep_(options.keep),
        has_command_(!options.command.empty()) {}

  /// Sets the times at which the existing backups began.
  void found(std::set<std::uint64_t> made) { made_ = std::move(made); }

  /// Call it before each decision, with State::clock_in_doubt. While the clock is in doubt, no
  /// backup is deleted or sent: the command may delete remote ones by their age.
  void tick(std::uint64_t now_s, bool clock_in_doubt) {
    if (trusted_s_ != 0 && now_s > trusted_s_ + kLeapS) leapt_s_ = now_s;
    is_in_doubt_ = clock_in_doubt || (leapt_s_ != 0 && now_s - leapt_s_ < kDoubtS);
    trusted_s_ = is_in_doubt_ ? 0 : now_s;
  }
  bool is_in_doubt() const { return is_in_doubt_; }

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
  std::vector<std::uint64_t> succeeded(std::uint64_t began_s, const BackupNotes& notes = {}) {
    pause_s_ = 0;
    command_failed_s_ = 0;
    const auto newest = made_.insert(began_s).first;
    if (is_in_doubt_) return {};
    std::vector<std::uint64_t> surplus(made_.begin(), newest);
    std::erase_if(surplus, [&notes](std::uint64_t one_s) { return one_s <= notes.spared_s; });
    surplus.resize(surplus.size() - std::min<std::size_t>(surplus.size(), keep_ - 1));
    for (const std::uint64_t one_s : surplus) made_.erase(one_s);
    return surplus;
  }
  /// The backup for which `[backup] command` should run now; 0 if there is none.
  std::uint64_t to_send_s(std::uint64_t now_s, const BackupNotes& notes) const {
    const bool pauses = is_in_doubt_ || now_s - command_failed_s_ < kCommandRetryS;
    return has_command_ && !pauses && last_s(now_s) != notes.sent_s ? last_s(now_s) : 0;
  }
  void command_failed(std::uint64_t now_s) { command_failed_s_ = now_s; }
  std::size_t size() const { return made_.size(); }

 private:
  std::uint64_t interval_s_;
  std::uint64_t offset_s_;
  std::uint64_t keep_;
  bool has_command_;
  std::uint64_t command_failed_s_ = 0;
  std::set<std::uint64_t> made_;
  std::uint64_t failed_s_ = 0;
  std::uint64_t pause_s_ = 0;    // 0 unless the last try has failed
  std::uint64_t trusted_s_ = 0;  // of the last tick; 0 if the clock was in doubt then
  std::uint64_t leapt_s_ = 0;
  bool is_in_doubt_ = false;
};

}  // namespace skald::node
