// Retained messages for new subscriptions, a few in each round.
//
// A part of the loop's broker. What a session is owed is retain::Feed's; this gives each its turn,
// and hands the messages to the session, or to the queue of a persistent one.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "mqtt/broker/loop_state.h"
#include "mqtt/broker/sessions/inbox_calls.h"
#include "mqtt/broker/subscriptions/retained_order.h"
#include "mqtt/retain/feed.h"
#include "mqtt/session/session.h"

namespace skald::broker {

class Connection;

class RetainedFeeds {
 public:
  RetainedFeeds(LoopState& loop, InboxCalls& inbox);

  /// The session has this subscription from now on; start() or cancel() follows.
  void subscribed(std::uint64_t session, const retain::Feed::Wanted& wanted) {
    order_.subscribed(session, wanted, loop_.now_ms);
  }
  /// False: a feed gives the session this message, or a later one (retained_order.h).
  bool takes_live(const session::Session& session, const mqtt::PublicationView& live) {
    return live.info.retain_number == 0 || !order_.watches(session.number) || judge(session, live);
  }
  /// The same for what an inbox delivers, with this RETAIN flag. That may be fed, too.
  bool takes_stored(const session::Session& session, const mqtt::PublicationView& message,
                    bool retain) {
    const mqtt::PublicationInfo& info = message.info;
    const bool is_fed = retain && info.retain_number == 0 && info.retain;
    return is_fed ? !is_overtaken(session, message) : takes_live(session, message);
  }
  /// The retained messages of a subscription whose SUBACK is about to be written.
  void start(session::Session& session, const retain::Feed::Wanted& wanted);
  /// A session that comes back before its feeds were over. Messages published since it subscribed
  /// have reached it, or are in its queue.
  void resume(Connection& connection);
  /// The client has unsubscribed.
  void cancel(std::uint64_t session, std::string_view filter);
  /// The session is over.
  void drop(std::uint64_t session);
  /// The session may take more.
  void ready(std::uint64_t session);
  /// As retained, at once, whatever else the session is owed.
  void give(session::Session& session, const mqtt::PublicationRef& message,
            const retain::Feed::Wanted& wanted);

  /// See Ready::feed.
  void round();
  void tick();
  void completed(const FeedWait& wait, const inbox::Completion& completion);

  const RetainedOrder& order() const { return order_; }
  std::size_t size() const { return owed_.size(); }

 private:
  bool is_overtaken(const session::Session& session, const mqtt::PublicationView& fed) const;
  struct Owed {
    retain::Feed feed;
    bool ready = false;  // in ready_
    /// Publishes of the client behind its SUBSCRIBE wait until the feed has begun. Otherwise its
    /// own newer message would arrive before the retained one.
    bool holds = false;
    /// The feed waits until the client has been sent this. Without it, live messages would keep a
    /// client that is never done with them from its retained ones.
    std::optional<session::Session::Backlog> behind;
  };

  /// A topic that has changed since the session subscribed. The new message comes live, unless the
  /// node of its publisher has died after it was stored, and before it was handed out. Or one that
  /// has come live behind its feed.
  struct Changed {
    mqtt::TimeMs due_ms = 0;
    std::uint64_t session = 0;
    retain::Feed::Changed topic;
  };

  bool judge(const session::Session& session, const mqtt::PublicationView& live);
  void end_feed(std::uint64_t session);
  bool is_wanted(const session::Session& session, const std::string& filter) const;
  void watch_changed(const session::Session& session, retain::Feed& feed);
  void feed_changed();
  bool feed_changed(session::Session& session, const mqtt::PublicationRef& message,
                    const retain::Feed::Wanted& wanted);
  void tell_fed(session::Session& session, const std::string& filter);
  void send_more();
  bool feed(session::Session& session, Owed& owed);
  void let_go(Owed& owed, session::Session& session);
  void queue(Connection& connection, const mqtt::PublicationRef& message,
             const retain::Feed::Wanted& wanted, std::uint64_t token);

  LoopState& loop_;
  InboxCalls& inbox_;
  absl::flat_hash_map<std::uint64_t, Owed> owed_;  // by session
  std::deque<std::uint64_t> ready_;                // sessions that may take more, each once
  std::vector<std::uint64_t> waiting_;             // for the next tick
  /// Of sessions that came back, while the node's retained messages may be old.
  std::vector<std::pair<std::uint64_t, retain::Feed::Wanted>> early_;
  std::deque<Changed> changed_;                             // those that are due first come first
  std::shared_ptr<const retain::RetainSnapshot> retained_;  // kept while there are feeds
  std::uint64_t retained_version_ = 0;
  bool more_sent_ = false;  // the next round is asked for
  session::WireForms forms_;
  RetainedOrder order_;
};

}  // namespace skald::broker
