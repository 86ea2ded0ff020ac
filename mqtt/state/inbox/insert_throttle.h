// Holds back one loop's inserts into the inboxes of connected sessions, so that a burst does not
// overflow their queues.
//
// * An inbox answers an insert with Result::pressed if its session is connected and its queue is
//   more than half full. Offline sessions never hold messages up.
// * Further messages then wait here, in order, until the inbox reports a shorter queue. A Probe
//   asks it at growing intervals.
// * The inserts in flight to an inbox, from all loops of all nodes, fit into the other half of its
//   queue, in messages and in bytes.
// * A message waits at most `wait_us`, and only while its tenant has memory. Then it is sent.
// * A session that stays pressed for that long is slow: nothing waits for it until it has caught
//   up.
//
// Only tick() knows the time, so each event gets the timestamp of the next tick.
//
// Owned by the loop's Client; a pure core. Publishers whose messages wait should not be read
// (Client::is_held). Inboxes are keyed by a hash of their names; a collision only makes two of them
// wait for each other.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <algorithm>
#include <cstdint>
#include <list>
#include <utility>
#include <vector>

#include "mqtt/access/tenant/budget.h"
#include "mqtt/state/inbox/types.h"

namespace skald::inbox {

class InsertThrottle {
 public:
  using Key = std::uint64_t;
  struct Options {
    std::uint32_t loops = 1;
    std::uint64_t wait_us = 2'000'000;
  };
  /// An insert for one target.
  struct Item {
    mqtt::PublicationRef publication;
    Insert insert;
    std::uint64_t token = 0;
  };
  /// Call tick() at this interval while inserts are held back.
  static constexpr std::uint64_t kTickUs = 5000;

  /// Inserts that are held back count in `memory`, which must outlive this object.
  InsertThrottle(tenant::Budget& memory, const Options& options)
      : options_(options), shares_(options.loops), memory_(memory) {}

  /// Sets the number of loops in the cluster, so that their in-flight inserts together fill at most
  /// half of a queue. Each loop may use 1 / (4 * shares_) of the queue's capacity.
  void set_loops(std::uint32_t loops) { shares_ = std::max(options_.loops, (loops + 1) / 2); }

  static Key key_of(const Name& name);

  /// The limits of an inbox's queue.
  struct Quota {
    std::uint64_t messages = UINT64_MAX;
    std::uint64_t bytes = UINT64_MAX;
  };
  /// Returns true if a message of `bytes` may be sent to this inbox now. The message then counts as
  /// in flight until answered().
  bool enter(Key inbox, const Quota& quota, std::size_t bytes);
  /// Holds back an insert that enter() has refused. Returns false if its tenant has no room. It is
  /// then ready at once, behind all that waited for this inbox.
  bool keep(Key inbox, Item item);
  enum class Answer : std::uint8_t { room, pressed };
  /// Takes the inbox's answer to an in-flight message of `bytes`.
  void answered(Key inbox, Answer answer, std::size_t bytes);
  /// Removes and returns the held inserts that may now be sent. They already count as in flight.
  std::vector<std::pair<Key, Item>> take_ready() { return std::exchange(ready_, {}); }
  /// The same for probes, each of which counts as a message of 0 bytes.
  std::vector<Probe> take_probes() { return std::exchange(probes_, {}); }
  void tick(std::uint64_t now_us);

  /// True if an insert with this token waits here. Always false for token 0.
  bool holds(std::uint64_t token) const { return tokens_.contains(token); }
  std::size_t waiting() const { return waiting_; }
  std::size_t waiting_bytes() const { return bytes_; }
  /// The number of inboxes that are over half full or have inserts held back.
  std::size_t watched() const { return watched_.size(); }
  /// The inboxes whose inserts are held back because their queues are over half full.
  std::vector<const Name*> awaited() const;
  /// The number of inboxes tracked.
  std::size_t size() const { return inboxes_.size(); }
  std::uint64_t slow_total() const { return slow_total_; }

 private:
  static constexpr std::uint64_t kNow = 0;  // placeholder that the next tick replaces with the time
  struct Waiting {
    std::uint64_t since_us = kNow;
    Item item;
  };
  struct Inbox {
    std::uint64_t on_way = 0;
    std::uint64_t bytes_on_way = 0;
    std::uint64_t window = 1;        // maximum number of messages in flight
    std::uint64_t bytes_window = 0;  // limit on bytes in flight; a single message may exceed it
    bool pressed = false;
    bool slow = false;
    bool is_watched = false;        // true while the inbox is listed in watched_
    std::uint64_t since_us = kNow;  // time of the inbox's first report of being over half full
    std::uint64_t last_us = kNow;   // time of the last answer or probe
    std::uint64_t pause_us = 0;     // delay before the next probe
    // The inserts that are held back. It is a list because it is usually empty, and an empty deque
    // would allocate.
    std::list<Waiting> queue;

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
  tenant::Pool memory_;
  tenant::SharedPayloads payloads_;
  std::uint64_t now_us_ = 0;
  absl::flat_hash_map<Key, Inbox> inboxes_;
  std::vector<Key> watched_;
  absl::flat_hash_map<std::uint64_t, std::uint32_t> tokens_;  // number of waiting items, by token
  std::vector<std::pair<Key, Item>> ready_;
  std::vector<Probe> probes_;
  std::size_t waiting_ = 0;
  std::size_t bytes_ = 0;
  std::uint64_t slow_total_ = 0;
};

}  // namespace skald::inbox
