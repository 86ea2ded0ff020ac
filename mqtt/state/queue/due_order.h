// The order of the delayed messages that have fallen due.
//
// The messages of one user for one topic form a *line*. A message is published only when those of
// its line that were due in an earlier second are done. Otherwise it could overtake one that pauses
// before another try. Messages of one second go together, so that a busy line needs no commit for
// each of them.
//
// Lines are grouped by a hash byte of their topic. A message also waits for its turn while its
// topic has its share of the claims (assign_due()).
//
// A part of a Backlog, which has their records. It only indexes them.
#pragma once

#include <absl/container/btree_map.h>
#include <absl/container/btree_set.h>
#include <absl/functional/function_ref.h>

#include <algorithm>
#include <cstdint>
#include <tuple>
#include <utility>

#include "mqtt/state/queue/records.h"

namespace skald::queue {

class DueOrder {
 public:
  /// The line in the high half, and the second of node time in the low one. 0: in no line.
  using Place = std::uint64_t;
  /// The Returned::until_ms of a message that is set aside until its turn.
  static constexpr std::uint64_t kUntilItsTurn = UINT64_MAX;

  /// The Append::Head::line for hashes of the topic, and of user and topic.
  static std::uint32_t line_of(std::uint64_t of_topic, std::uint64_t of_both) {
    return std::max(static_cast<std::uint32_t>(of_topic >> 56 << 24 | of_both >> 40), 1U);
  }
  static unsigned topic_of(Place place) { return static_cast<unsigned>(place >> 56); }
  static Place place_of(const Append::Head& head) {
    return Place{head.line} << 32 | static_cast<std::uint32_t>(head.expiry_ms / 1000);
  }

  /// Adds a message that is not fresh, or changes whether it is set aside until its turn.
  void set(Place place, Offset offset, bool waits);
  void remove(Place place, Offset offset);
  /// True if a message of the same line and an earlier second is not done.
  bool is_behind(Place place) const;
  /// A message that is set aside, whose turn has come, and whose topic has room; kNoOffset if there
  /// is none. Of one topic, it is the earliest.
  Offset next(absl::FunctionRef<bool(unsigned topic)> has_room) const;

 private:
  using Messages = absl::btree_set<std::pair<Place, Offset>>;
  using Turn = std::tuple<unsigned, std::uint32_t, Offset>;  // topic, second, message

  static Place start_of(Place place) { return place >> 32 << 32; }
  void review(Place line);

  Messages all_;
  Messages waiting_;
  absl::btree_set<Turn> ready_;            // the first waiting message of each line, if it may go
  absl::btree_map<Place, Turn> ready_of_;  // the same by the start of the line
};

}  // namespace skald::queue
