// The order of the delayed messages that have fallen due.
//
// The messages of one user for one topic form a *line*. A message is published only when those of
// its line that were due in an earlier second are done. Otherwise it could overtake one that pauses
// before another try. Messages of one second go together, so that a busy line needs no commit for
// each of them.
//
// A part of a Backlog, which has their records. It only indexes them.
#pragma once

#include <absl/container/btree_set.h>

#include <cstdint>
#include <utility>

#include "mqtt/queue/records.h"

namespace skald::queue {

class DueOrder {
 public:
  /// The line in the high half, and the second of node time in the low one. 0: in no line.
  using Place = std::uint64_t;
  /// The Returned::until_ms of a message that is set aside until its turn.
  static constexpr std::uint64_t kUntilItsTurn = UINT64_MAX;

  static Place place_of(const Append::Head& head) {
    return Place{head.line} << 32 | static_cast<std::uint32_t>(head.expiry_ms / 1000);
  }

  /// Adds a message that is not fresh, or changes whether it is set aside until its turn.
  void set(Place place, Offset offset, bool waits);
  void remove(Place place, Offset offset);
  /// True if a message of the same line and an earlier second is not done.
  bool is_behind(Place place) const;
  /// A message that is set aside, and whose turn has come; kNoOffset if there is none.
  Offset next() const;

 private:
  using Messages = absl::btree_set<std::pair<Place, Offset>>;

  static Place start_of(Place place) { return place >> 32 << 32; }
  void review(Place line);

  Messages all_;
  Messages waiting_;
  absl::btree_set<Place> ready_;  // the starts of the lines whose first waiting message may go
};

}  // namespace skald::queue
