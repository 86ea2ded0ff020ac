// Gives a new subscription its retained messages, as fast as the client can take them.
//
// Owned by the session's loop actor. Subscriptions wait in a queue, each with its filter and a
// snapshot taken when it became visible. The feed walks the first one's snapshot a few steps at a
// time (RetainWalk), so that no filter stalls the loop. It skips a message whose topic has since
// been changed or cleared, because the new message is delivered live. The caller writes each
// message to the session, or inserts it into the inbox of a persistent session.
//
// A waiting subscription keeps its snapshot: messages that were replaced since stay in memory until
// the feed is done.
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "mqtt/codec/types.h"
#include "mqtt/publication.h"
#include "mqtt/retain/state_machine.h"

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
  void add(Wanted wanted, SnapshotRef from);
  /// Stops sending retained messages for `filter`, for example because the client has unsubscribed.
  void cancel(std::string_view filter);

  /// Returns the next retained message, which belongs to the subscription head(). Each trie node
  /// visited decrements `steps`. Returns null if no subscription is waiting or if `steps` has run
  /// out; unless empty(), call again in the next round. `now` is the current snapshot, used to skip
  /// messages that have been replaced. The pointer is valid until the next call.
  const mqtt::PublicationRef* next(const RetainSnapshot& now, std::string_view tenant,
                                   mqtt::TimeMs now_ms, std::size_t& steps);
  /// Makes next() offer its last message again. Call this if the message could not be delivered
  /// yet.
  void put_back() { back_ = last_; }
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
    SnapshotRef from;
    std::uint32_t given = 0;
  };

  void finish_head();

  std::deque<Waiting> line_;
  std::vector<std::string> finished_;
  std::vector<Changed> changed_;
  std::optional<RetainWalk> walk_;              // the walk for head(), once begun
  const mqtt::PublicationRef* last_ = nullptr;  // the last result of next()
  const mqtt::PublicationRef* back_ = nullptr;  // set by put_back()
};

}  // namespace skald::retain
