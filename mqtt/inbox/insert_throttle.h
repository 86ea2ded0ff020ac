// Holds back inserts of one loop into inboxes of connected sessions, so that a burst does not
// become a loss.
//
// An inbox answers an insert with Result::pressed when its session is connected and more than half
// of its queue is used. From then on further messages wait here in their order, until the inbox
// says that the queue is shorter; meanwhile single ones are let through, further and further apart,
// to learn of it. No more is on the way to an inbox at a time than its queue's other half has
// room for, in messages and in bytes, shared by all loops of all nodes. A message waits for
// `wait_us` at the most and is then let through, to be taken or dropped and counted by the inbox; a
// session that leaves its queue long for that time is slow, and nothing waits for it until it has
// caught up. The queues of sessions that are away hold nothing up.
//
// Only tick() knows the time: events between two ticks count as events of the second one.
//
// Owned by the loop's Client, a pure core like it. Publishers whose messages wait should not be
// read (Client::is_held). Inboxes go by a hash of their names: two that share one wait for each
// other, no more.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <algorithm>
#include <cstdint>
#include <list>
#include <utility>
#include <vector>

#include "mqtt/inbox/types.h"

namespace skald::inbox {

class InsertThrottle {
 public:
  using Key = std::uint64_t;
  struct Options {
    std::uint32_t loops = 1;
    std::uint64_t wait_us = 2'000'000;
    std::size_t bytes_max = 64 << 20;  // of all that waits
  };
  /// An insert for one target.
  struct Item {
    mqtt::PublicationRef publication;
    Insert insert;
    std::uint64_t token = 0;
  };
  /// tick() is to be called this often while anything waits.
  static constexpr std::uint64_t kTickUs = 5000;

  explicit InsertThrottle(const Options& options) : options_(options), shares_(options.loops) {}

  /// Of all nodes. Windows are a quarter of a queue together, so twice as many loops fit.
  void set_loops(std::uint32_t loops) { shares_ = std::max(options_.loops, (loops + 1) / 2); }

  static Key key_of(const Name& name);

  /// The limits of an inbox's queue.
  struct Quota {
    std::uint64_t messages = UINT64_MAX;
    std::uint64_t bytes = UINT64_MAX;
  };
  /// True: a message of `bytes` may go to this inbox, and counts as on its way until answered().
  bool enter(Key inbox, const Quota& quota, std::size_t bytes);
  /// Keeps an insert that may not go. False: no memory for it.
  bool keep(Key inbox, Item item);
  enum class Answer : std::uint8_t { room, pressed };
  /// Of a message of `bytes` that was on its way.
  void answered(Key inbox, Answer answer, std::size_t bytes);
  /// Inserts that may go now; they count as in flight.
  std::vector<std::pair<Key, Item>> take_ready() { return std::exchange(ready_, {}); }
  void tick(std::uint64_t now_us);

  /// Something of this token waits here. Token 0 never does.
  bool holds(std::uint64_t token) const { return tokens_.contains(token); }
  /// Nothing waits for this inbox any more, until it has caught up.
  bool is_slow(Key inbox) const;
  std::size_t waiting() const { return waiting_; }
  std::size_t waiting_bytes() const { return bytes_; }
  /// Inboxes that are pressed or have something waiting.
  std::size_t watched() const { return watched_.size(); }
  /// Inboxes of which something is known.
  std::size_t size() const { return inboxes_.size(); }
  std::uint64_t slow_total() const { return slow_total_; }

 private:
  static constexpr std::uint64_t kNow = 0;  // at the next tick
  struct Waiting {
    std::uint64_t since_us = kNow;
    Item item;
  };
  struct Inbox {
    std::uint64_t on_way = 0;
    std::uint64_t bytes_on_way = 0;
    std::uint64_t window = 1;        // of on_way
    std::uint64_t bytes_window = 0;  // of bytes_on_way, unless there is nothing else
    bool pressed = false;
    bool slow = false;
    bool is_watched = false;        // in watched_
    std::uint64_t since_us = kNow;  // pressed
    std::uint64_t last_us = kNow;   // heard of, or asked
    std::uint64_t pause_us = 0;     // to the next message that is let through
    std::list<Waiting> queue;       // mostly empty; a deque would allocate even then

    bool is_open() const {
      const bool room = on_way == 0 || (on_way < window && bytes_on_way < bytes_window);
      return (slow || !pressed) && room;
    }
  };

  static void press(Inbox& inbox);
  void watch(Key key, Inbox& inbox);
  void let_through(Key key, Inbox& inbox);
  void release(Key key, Inbox& inbox);
  void date(Inbox& inbox) const;
  bool look_after(Key key, Inbox& inbox);
  bool is_idle(const Inbox& inbox) const;

  const Options options_;
  std::uint32_t shares_;
  std::uint64_t now_us_ = 0;
  absl::flat_hash_map<Key, Inbox> inboxes_;
  std::vector<Key> watched_;
  absl::flat_hash_map<std::uint64_t, std::uint32_t> tokens_;  // how many items of each wait
  std::vector<std::pair<Key, Item>> ready_;
  std::size_t waiting_ = 0;
  std::size_t bytes_ = 0;
  std::uint64_t slow_total_ = 0;
};

}  // namespace skald::inbox
