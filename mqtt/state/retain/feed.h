// Gives a new subscription its retained messages, as fast as the client can take them.
//
// Owned by the session's loop actor. Subscriptions wait in a queue, each with its filter and the
// number of the last publish before it became visible. The feed walks the newest snapshot for the
// first one, a few steps at a time (RetainWalk), so that no filter stalls the loop. It skips a
// message with a higher number, because that is delivered live. The caller writes each message to
// the session, or inserts it into the inbox of a persistent session.
//
// Between its turns, a feed keeps only a position. So a client that does not read holds no messages
// in memory. Only while the owner holds live messages back may it *pin* the subscription's own
// snapshot, for a short time. A topic that changes then has its old message sent first.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "mqtt/protocol/codec/types.h"
#include "mqtt/protocol/publication.h"
#include "mqtt/state/retain/state_machine.h"

namespace skald::retain {

class Feed {
 public:
  struct Wanted {
    // Never a shared filter, because shared subscriptions get no retained messages [MQTT-3.3.1-9].
    std::string filter;
    codec::QoS qos = codec::QoS::at_most_once;
    std::uint32_t subscription_id = 0;
    bool no_local = false;    // skip messages that the session itself published [MQTT-3.8.3-3]
    std::uint32_t limit = 0;  // maximum number of messages; 0: all
    // Skip messages published after this time; 0: no cutoff. Set when a feed restarts after a
    // reconnect, because the session got the newer messages live.
    mqtt::TimeMs until_ms = 0;
    bool replaces = false;  // the session had this filter before
    // Send only QoS 0 messages, because the persistent session has already got those of QoS 1 and 2
    // through its queue.
    bool only_qos_0 = false;
  };

  using SnapshotRef = std::shared_ptr<const RetainSnapshot>;

  /// Queues a subscription for its retained messages, replacing any waiting one with the same
  /// filter.
  /// Requires: `from` is a non-null snapshot, taken after the subscription became visible to
  /// publishers.
  /// Subscriptions take their turns in the order of `place`, but none interrupts another.
  void add(Wanted wanted, const SnapshotRef& from, std::uint64_t place = 0, bool pins = false);
  void unpin();
  /// Subscriptions from this place on get no turn for now.
  void stop_at(std::uint64_t place) { stop_at_ = place; }
  bool is_stopped() const { return place() >= stop_at_; }
  /// The place of head(); UINT64_MAX if empty().
  std::uint64_t place() const { return line_.empty() ? UINT64_MAX : line_.front().place; }
  /// Stops sending retained messages for `filter`, for example because the client has unsubscribed.
  void cancel(std::string_view filter);

  /// Returns the next retained message, which belongs to the subscription head(). Each trie node
  /// visited decrements `steps`. Returns null if no subscription is waiting or if `steps` has run
  /// out; unless is_stopped(), call again in the next round. `now` is the current snapshot. The
  /// pointer is valid until the next call, or as long as `now` if the payload is on disk.
  const Entry* next(const SnapshotRef& now, std::string_view tenant, mqtt::TimeMs now_ms,
                    std::size_t& steps);
  /// Makes next() offer its last message again. Call this if the message could not be delivered
  /// yet.
  void put_back() { back_ = (*last_)->topic(); }
  /// A copy with only the first filters, for reading ahead.
  Feed scout(std::size_t filters) const;
  /// Ends a turn, and releases the snapshot.
  void rest();
  /// Call if the message just returned by next() will not be sent to this session. It then does not
  /// count against the limit.
  void pass_over() { --line_.front().given; }
  /// The subscription that the last message of next() is for.
  const Wanted& head() const { return line_.front().wanted; }
  bool empty() const { return line_.empty(); }
  /// A topic that was skipped because its retained message has changed.
  struct Changed {
    Wanted wanted;
    std::string topic;
  };
  /// The changed topics found since the last call.
  std::vector<Changed> take_changed() { return std::exchange(changed_, {}); }
  /// The filters that have received all their messages since the last call.
  std::vector<std::string> take_finished() { return std::exchange(finished_, {}); }

 private:
  struct Waiting {
    Wanted wanted;
    std::uint64_t number = 0;
    std::uint64_t place = 0;
    SnapshotRef pinned;
    std::uint32_t given = 0;
  };

  bool is_owed(const Entry& message, mqtt::TimeMs now_ms);
  void finish_head();

  std::deque<Waiting> line_;
  std::uint64_t stop_at_ = UINT64_MAX;
  std::vector<std::string> finished_;
  std::vector<Changed> changed_;
  std::optional<RetainWalk> walk_;                // the walk for head(), during a turn
  std::optional<RetainWalk::Position> position_;  // where it stood after the last turn
  const Entry* last_ = nullptr;                   // the last result of next()
  std::string back_;                              // the topic that was put back
};

}  // namespace skald::retain
