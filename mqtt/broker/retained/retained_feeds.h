// Sends retained messages to new subscriptions, a few per round.
//
// A part of the loop's broker. A *feed* (retain::Feed) tracks the retained messages that one
// session has yet to get. This class serves the feeds in turn. It hands the messages directly to
// the session, except that QoS 1 and 2 messages for a persistent session go through its queue.
// Large payloads come from the retain store, in batches. Each SUBSCRIBE has a place in the
// session's queue, behind which later live messages wait (mqtt/broker/session/send_queue.h).
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "mqtt/broker/connections/message_source.h"
#include "mqtt/broker/loop/inbox_calls.h"
#include "mqtt/broker/loop/loop_state.h"
#include "mqtt/broker/retained/retained_cache.h"
#include "mqtt/broker/retained/retained_order.h"
#include "mqtt/broker/session/session.h"
#include "mqtt/state/retain/feed.h"

namespace skald::broker {

class RetainedFeeds final : public MessageSource {
 public:
  RetainedFeeds(LoopState& loop, InboxCalls& inbox);

  /// Call when the session gains a subscription that wants retained messages. Later, call either
  /// start() or cancel() for it.
  void subscribed(std::uint64_t session, const retain::Feed::Wanted& wanted) {
    order_.subscribed(session, wanted, loop_.now_ms);
  }
  /// True if the session should get this live message, which comes straight from its publisher.
  /// False if a new subscription gets the same or a newer value as a retained message
  /// (retained_order.h).
  bool takes_live(const session::Session& session, const mqtt::PublicationView& live) {
    return live.info.retain_number == 0 || !order_.watches(session.number) || judge(session, live);
  }
  /// Like takes_live(), but for a message from the session's inbox. That may be a live publish, or
  /// a retained message that this class has queued there. `retain` is the RETAIN flag to send.
  bool takes_stored(const session::Session& session, const mqtt::PublicationView& message,
                    bool retain) {
    const mqtt::PublicationInfo& info = message.info;
    const bool is_fed = retain && info.retain_number == 0 && info.retain;
    return is_fed ? !is_overtaken(session, message) : takes_live(session, message);
  }
  /// Keeps a place in the queue for a SUBSCRIBE whose SUBACK must wait. Later, call give_up().
  session::Place reserve(session::Session& session);
  /// Starts sending the retained messages for a subscription. Call just before its SUBACK is
  /// written. `place` is the one of its SUBSCRIBE; it is set if there is none.
  void start(session::Session& session, const retain::Feed::Wanted& wanted, session::Place& place);
  /// No further subscription will start at this place.
  void give_up(session::Session& session, session::Place reserved);
  /// When a session reconnects, restarts any unfinished delivery of retained messages. Messages
  /// published after the SUBSCRIBE are skipped, because the session has received or queued them
  /// already.
  void resume(Connection& connection) override;
  /// Stops sending retained messages for a subscription that was removed or refused.
  void cancel(std::uint64_t session, std::string_view filter);
  /// Forgets a session whose connection has ended, even if it has no feed now.
  void forget(std::uint64_t session) { order_.drop(session); }
  void drop(Connection& client) override;
  /// Lists an unfinished feed for the next round(), because the search for messages takes time.
  void send(Connection& client) override;
  /// Delivers `message` with RETAIN set: behind the session's feeds, unless one of them `owes` it.
  void give(session::Session& session, const mqtt::PublicationRef& message,
            const retain::Feed::Wanted& wanted, bool owes = false);

  /// Sends the next batch of retained messages to a few sessions. Call when Ready::feed is set.
  void round();
  void tick() override;
  void on_read(RetainedRead read);
  void completed(const FeedWait& wait, const inbox::Completion& completion);

  const RetainedOrder& order() const { return order_; }
  const RetainedCache& cache() const { return cache_; }
  std::size_t size() const { return owed_.size(); }
  /// True if the session has yet to get retained messages.
  bool owes(std::uint64_t session) const;
  /// False if certainly no retained message matches the filter.
  bool may_owe(std::string_view tenant, std::string_view filter);

 private:
  bool is_overtaken(const session::Session& session, const mqtt::PublicationView& fed) const;
  struct Owed {
    retain::Feed feed;
    std::vector<session::Place> reserved;  ///< ascending
    bool ready = false;                    ///< it is listed in ready_
    bool is_reading = false;               ///< it waits for payloads
    bool waits_for_client = false;         ///< which has not taken or acknowledged what it got
    bool is_in_inbox = false;    ///< some of its messages may still wait in the session's inbox
    std::size_t given = 0;       ///< messages since the last read
    std::size_t read_bytes = 0;  ///< of all its reads
    mqtt::TimeMs moved_ms = 0;   ///< when it last made progress, or took a place
    mqtt::TimeMs pinned_ms = 0;  ///< since when `feed` pins a snapshot; 0: it does not
  };

  /// A topic to check again later, because it has changed since the session subscribed. The new
  /// message arrives live, unless its publisher's node died between storing and dispatching it.
  struct Changed {
    mqtt::TimeMs due_ms = 0;
    std::uint64_t session = 0;
    retain::Feed::Changed topic;
  };

  enum class Recheck : std::uint8_t { done, later, after_read };

  bool judge(const session::Session& session, const mqtt::PublicationView& live);
  void ready(std::uint64_t session);
  void release_snapshot();
  bool is_wanted(const session::Session& session, const std::string& filter) const;
  void watch_changed(const session::Session& session, retain::Feed& feed);
  void feed_changed();
  Recheck feed_changed(session::Session& session, const retain::Entry& entry,
                       const retain::Feed::Wanted& wanted);
  void tell_fed(session::Session& session, const std::string& filter);
  void send_more();
  void serve(std::uint64_t session);
  void read_ahead(const session::Session& session, Owed& owed, std::size_t messages);
  void read(std::uint64_t session, std::vector<retain::Entry> entries);
  bool feed(session::Session& session, Owed& owed);
  Owed& owe(session::Session& session);
  bool waits_for_turn(session::Session& session, Owed& owed, codec::QoS qos, std::size_t bytes);
  void settle(session::Session& session, Owed& owed);
  void look_at(session::Session& session, Owed& owed);
  void set_feeding(session::Session& session, session::Session::Feeding feeding);
  bool queue(Connection& connection, const mqtt::PublicationRef& message,
             const retain::Feed::Wanted& wanted, std::uint64_t& token);

  LoopState& loop_;
  InboxCalls& inbox_;
  std::map<std::uint64_t, Owed> owed_;  // the unfinished feeds, by session number
  std::deque<std::uint64_t> ready_;     // sessions with room for more messages, without duplicates
  std::vector<std::uint64_t> waiting_;  // sessions whose feeds resume with the next tick
  /// Subscriptions that must wait, because this node's copy of the retained messages may be stale.
  std::vector<std::pair<std::uint64_t, retain::Feed::Wanted>> early_;
  std::deque<Changed> changed_;  // ordered by due time
  // The snapshot of retained messages that the feeds read. It is released when no feed has its
  // turn.
  std::shared_ptr<const retain::RetainSnapshot> retained_;
  std::uint64_t retained_version_ = 0;
  mqtt::TimeMs look_ms_ = 0;    // when look_at() is next due
  bool reads_changed_ = false;  // the first of changed_ waits for its payload
  bool more_sent_ = false;      // another round has been requested
  session::WireForms forms_;
  RetainedOrder order_;
  RetainedCache cache_;
};

}  // namespace skald::broker
