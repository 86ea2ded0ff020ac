// The index of a queue's messages: which offsets are present, and in which blocks they lie.
//
// The index groups consecutive messages into segments, and takes two bytes of memory per message,
// or six if messages expire. It has no individual sizes, so it uses the mean size within the
// segment. A message is *fresh* until it is first claimed, and *present* until it is settled or
// dropped. A segment without present messages is erased together with its blocks. For *parked*
// messages, see backlog.h.
//
// The queue of delayed messages uses the place of the expiry for the time at which a message is
// due. These leave in any order, so each has a block of its own.
#pragma once

#include <absl/container/btree_map.h>
#include <absl/container/btree_set.h>
#include <absl/container/inlined_vector.h>
#include <absl/functional/function_ref.h>

#include <span>
#include <string_view>

#include "mqtt/state/queue/due_order.h"
#include "mqtt/state/queue/records.h"

namespace skald::queue {

class Segments {
 public:
  /// The maximum message count, size and time span up to which a segment is extended. Segments are
  /// kept small, because each Append and each claim rewrites one.
  static constexpr std::size_t kMessages = kMaxBlockMessages;
  static constexpr std::uint64_t kBytes = 1 << 20;
  static constexpr std::uint64_t kSpanMs = 10'000;

  /// Maintains `head` and `next` in `header`, which must outlive this object.
  explicit Segments(Header& header, bool delays = false) : header_(header), delays_(delays) {}

  /// Adds the messages of a block at Header::next. Requires: 1 to kMessages heads.
  void append(std::span<const Append::Head> heads, std::uint64_t now_ms);
  enum class Choice : std::uint8_t { take, skip, stop };
  /// Calls choose(offset, topic hash) for each message that was never claimed, in order. A message
  /// that `choose` takes is not offered again. The search ends `look_ahead` offsets after the first
  /// skipped message.
  void offer(absl::FunctionRef<Choice(Offset, std::uint8_t)> choose, std::size_t look_ahead = 0);
  /// Takes one message, as offer() would. Returns false if it is not fresh.
  bool take_fresh(Offset offset);
  /// Takes up to `most` of the delayed messages that are due at next_sweep_ms(), in order.
  std::vector<Offset> take_due(std::size_t most);
  /// Call when a message is settled or dropped.
  /// Requires: the message is present, and neither fresh nor parked.
  void release(Offset offset);
  /// Drops the fresh messages of all segments that begin below `end`; returns how many.
  std::uint64_t drop_fresh(Offset end);
  /// Like drop_fresh(), for the parked messages. Requires: `end` is the end of a segment.
  std::uint64_t drop_parked(Offset end);
  /// Requires: the message is present and not fresh.
  void set_parked(Offset offset, bool parks);
  bool is_parked(Offset offset) const;
  /// The first parked message from `from` on, or kNoOffset.
  Offset next_parked(Offset from) const;
  /// True if a message in [from, to) is fresh or parked.
  bool has_waiting(Offset from, Offset to) const;

  /// The time from which sweep() or take_due() has work; UINT64_MAX if there is none.
  std::uint64_t next_sweep_ms() const {
    return sweeps_.empty() ? UINT64_MAX : sweeps_.begin()->first;
  }
  /// Drops the expired fresh messages of one segment, and returns their number. For its other
  /// expired messages, calls `drop`, which releases a waiting message and then returns true.
  /// Erases the blocks that have no other messages. Requires: next_sweep_ms() <= now_ms.
  std::uint64_t sweep(std::uint64_t now_ms, absl::FunctionRef<bool(Offset)> drop,
                      std::string_view prefix, Writes& writes);
  /// Call this when a claimed message waits again. If a sweep has spared it, the next one drops it.
  void unclaimed(Offset offset);

  // Each of these requires a message that is present.
  codec::QoS qos_of(Offset offset) const;
  std::uint8_t hash_of(Offset offset) const;
  DueOrder::Place place_of(Offset offset) const;
  /// The first offset of the message's block.
  Offset block_of(Offset offset) const;
  /// The approximate time at which the message was appended.
  std::uint64_t appended_ms(Offset offset) const;
  /// The time of the latest append to the segment that contains `offset`.
  std::uint64_t closed_ms(Offset offset) const { return find(offset)->second.last_ms; }
  /// Returns the offset just past the segments that contain no message newer than `until_ms`.
  Offset end_at(std::uint64_t until_ms) const;
  /// The time at which a delayed message is due; 0 if it has fallen due.
  std::uint64_t due_ms(Offset offset) const;
  /// The first `count` fresh offsets, from `from` on.
  std::vector<Offset> first_fresh(std::size_t count, Offset from = 0) const;

  /// True if a block begins at this offset, and is erased with its segment at the latest.
  bool has_block(Offset offset) const;
  /// The present messages of each author that has any.
  const ByAuthor& by_author() const { return by_author_; }
  bool delays() const { return delays_; }

  std::uint64_t fresh() const { return fresh_; }
  std::uint64_t parked() const { return parked_; }
  std::uint64_t present() const { return present_; }
  std::uint64_t bytes() const { return bytes_; }  ///< estimated size of the present messages
  bool empty() const { return segments_.empty(); }
  bool has_garbage() const { return !garbage_.empty(); }

  /// Writes the changed segments. Also erases segments without present messages, as long as
  /// `writes` has fewer than `writes_max` entries.
  void write(std::string_view prefix, Writes& writes, std::size_t writes_max, std::uint32_t level);
  // To rebuild, load() each segment, then keep() each claimed or returned message. Both return
  // false if the records are inconsistent.
  bool load(Offset first, Segment segment);
  bool keep(Offset offset);

 private:
  using Map = absl::btree_map<Offset, Segment>;

  Map::iterator find(Offset offset) { return std::prev(segments_.upper_bound(offset)); }
  Map::const_iterator find(Offset offset) const { return std::prev(segments_.upper_bound(offset)); }
  bool fits_in_last(std::size_t count, std::uint64_t bytes, std::uint64_t now_ms) const;
  void note_change(Map::iterator at);
  void set_present(Map::iterator at, std::size_t present);
  void count_parked(Map::iterator at, std::size_t parked);
  void set_earliest(Map::iterator at, std::uint32_t earliest);
  void count_author(const Segment& segment, std::size_t i, int more);
  void count_fresh_authors(Map::iterator at, int more);
  void advance_head();
  std::uint64_t unit_ms() const { return delays_ ? 100 : 1000; }  // of Segment::expiries
  std::uint32_t expiry_value(const Segment& segment, std::uint64_t expiry_ms) const;
  std::uint64_t expiry_time_ms(const Segment& segment, std::uint32_t value) const;

  Header& header_;
  const bool delays_;
  std::vector<Offset> released_;            // delayed messages whose blocks the next write() erases
  Map segments_;                            // by first offset
  absl::btree_set<Offset> garbage_;         // segments without present messages
  absl::InlinedVector<Offset, 2> changed_;  // segments with Segment::is_changed
  absl::btree_set<Offset> parking_;         // segments with parked messages
  absl::btree_set<std::pair<std::uint64_t, Offset>> sweeps_;  // segments by earliest expiry, in ms
  ByAuthor by_author_;
  std::uint64_t fresh_ = 0;
  std::uint64_t parked_ = 0;
  std::uint64_t present_ = 0;
  std::uint64_t bytes_ = 0;
};

}  // namespace skald::queue
