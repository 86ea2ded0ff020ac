// The messages of a queue that are not settled. A waiting message is *fresh* (never assigned yet),
// *returned* by a consumer, *set aside* (set_aside.h), or *parked*.
//
// A parked message is one that a member has passed (Outcome::passed), and that waits for another
// member. It is only a flag in its segment, so it takes no more memory than a fresh one, and does
// not count towards kMaxReturned. Each member remembers which messages it has passed (passed.h).
//
// Each Queue owns one Backlog, which also counts the final outcome of each message.
#pragma once

#include <absl/container/btree_set.h>

#include <map>
#include <optional>

#include "mqtt/state/queue/segments.h"
#include "mqtt/state/queue/set_aside.h"

namespace skald::queue {

class Backlog {
 public:
  /// `header` must outlive this object.
  explicit Backlog(Header& header, bool delays = false)
      : header_(header), segments_(header, delays) {}

  Segments& segments() { return segments_; }
  const Segments& segments() const { return segments_; }
  /// Returned messages that have not been claimed again.
  const absl::btree_set<Offset>& returned() const { return returned_; }
  const SetAside& aside() const { return aside_; }
  const DueOrder& due_order() const { return due_order_; }
  std::size_t histories() const { return histories_.size(); }
  /// Returns the record of the message's earlier delivery attempts, or null if there is nothing
  /// to remember. A returned message always has one.
  const Returned* history_of(Offset offset) const {
    const auto found = histories_.find(offset);
    return found == histories_.end() ? nullptr : &found->second;
  }
  std::uint64_t waiting() const {
    return returned_.size() + aside_.all().size() + segments_.parked() + segments_.fresh();
  }
  /// The offset of the oldest waiting message.
  std::optional<Offset> oldest() const;
  /// The offsets of the `count` oldest waiting messages from `from` on, ascending.
  std::vector<Offset> first_waiting(std::size_t count, Offset from = 0) const;
  /// True if a message in [from, to) waits.
  bool has_waiting(Offset from, Offset to) const;

  /// Puts a claimed message back into the backlog. Returns the message's history, which the caller
  /// may update.
  Returned& give_back(Offset offset);
  /// Takes a delayed message that Segments::take_due() has returned. Returns false if it must not
  /// be claimed yet, for its line or because `has_room` is false, and is set aside until its turn.
  bool fell_due(Offset offset, bool has_room);
  /// Parks a claimed or returned message.
  void park(Offset offset);
  /// Requires: the message is returned.
  void set_aside(Offset offset, Returned::Awaits awaits, std::uint64_t until_ms = 0);
  /// Makes a message that is set aside a returned one.
  void resume(Offset offset) {
    take(offset);
    returned_.insert(offset);
  }
  /// Ends the deliveries of a claimed or waiting message, which is not fresh. It is set aside for
  /// the dead letters, or dropped if the queue has none.
  void give_up(Offset offset, Reason reason, std::string_view words = {});
  /// Marks a message as claimed, unless it is fresh.
  void take(Offset offset);
  /// Removes a message that is not fresh, and counts it under `reason`.
  void finish(Offset offset, Counter reason);
  /// Requires: waiting() > 0.
  void drop_oldest();
  /// Drops the waiting messages below `end`, which is the end of a segment.
  void drop_below(Offset end, Counter reason);
  /// Drops the expired waiting messages of one segment; see Segments::sweep().
  void sweep(std::uint64_t now_ms, std::string_view prefix, Writes& writes);

  // See Segments::write() and Segments::load().
  void write(std::string_view prefix, Writes& writes, std::size_t writes_max, std::uint32_t level);
  bool load(Offset offset, Returned history);
  bool load_claimed(Offset offset);

 private:
  void line_up(Offset offset, bool waits) {
    due_order_.set(segments_.place_of(offset), offset, waits);
  }

  Header& header_;
  Segments segments_;
  std::map<Offset, Returned> histories_;
  absl::btree_set<Offset> returned_;
  SetAside aside_;
  DueOrder due_order_;
  absl::btree_set<Offset> changed_;  // offsets whose history has changed since the last write()
};

}  // namespace skald::queue
