// The messages of a queue that have been given back, and must not be assigned yet
// (Returned::Awaits).
//
// A part of a Backlog, which has their records. It only indexes them.
#pragma once

#include <absl/container/btree_set.h>

#include <cstdint>
#include <map>
#include <utility>

#include "mqtt/state/queue/records.h"

namespace skald::queue {

class SetAside {
 public:
  using Offsets = absl::btree_set<Offset>;

  /// `hash` is that of the message's topic. Requires: the history awaits something.
  void add(Offset offset, const Returned& history, std::uint8_t hash) {
    all_.insert(offset);
    if (history.awaits == Returned::Awaits::dead_letters) {
      given_up_.insert(offset);
      return;
    }
    if (history.awaits == Returned::Awaits::new_consumer) for_new_consumer_.insert(offset);
    by_time_.emplace(history.until_ms, offset);
    ++paused_hashes_[hash];
  }
  /// Requires: the same arguments as for add().
  void remove(Offset offset, const Returned& history, std::uint8_t hash) {
    all_.erase(offset);
    if (given_up_.erase(offset) == 1) return;
    for_new_consumer_.erase(offset);
    by_time_.erase({history.until_ms, offset});
    if (--paused_hashes_[hash] == 0) paused_hashes_.erase(hash);
  }

  const Offsets& all() const { return all_; }
  const Offsets& given_up() const { return given_up_; }
  const Offsets& for_new_consumer() const { return for_new_consumer_; }
  /// The time and offset of the pause that ends first; UINT64_MAX if there is none.
  std::pair<std::uint64_t, Offset> next_due() const {
    return by_time_.empty() ? std::pair{UINT64_MAX, kNoOffset} : *by_time_.begin();
  }
  /// The number of paused messages for each topic hash that has any.
  const std::map<std::uint8_t, std::uint64_t>& paused_hashes() const { return paused_hashes_; }

 private:
  Offsets all_;
  Offsets given_up_;
  Offsets for_new_consumer_;
  absl::btree_set<std::pair<std::uint64_t, Offset>> by_time_;
  std::map<std::uint8_t, std::uint64_t> paused_hashes_;
};

}  // namespace skald::queue
