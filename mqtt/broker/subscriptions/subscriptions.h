// Handles SUBSCRIBE and UNSUBSCRIBE: updates the session, requests routes, and decides when to send
// the ack.
//
// A part of the loop's broker. SUBACK waits until all loops and nodes that may publish can see the
// new routes, so that no later publish misses the subscriber (design.md section 4). A persistent
// session's subscription is stored in its inbox, and its route in the dist range
// (subscription_changes.cc).
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "mqtt/broker/connections/departures.h"
#include "mqtt/broker/connections/tenant_limits.h"
#include "mqtt/broker/interface/messages.h"
#include "mqtt/broker/loop/inbox_calls.h"
#include "mqtt/broker/loop/loop_state.h"
#include "mqtt/broker/loop/persistent_session.h"
#include "mqtt/broker/queues/consumers.h"
#include "mqtt/broker/retained/retained_feeds.h"
#include "mqtt/broker/streams/stream_readers.h"
#include "mqtt/broker/subscriptions/sys_feed.h"
#include "mqtt/protocol/topic/topic.h"

namespace skald::broker {

class Connection;

class Subscriptions {
 public:
  /// The parts that this class uses; they must outlive it.
  struct Parts {
    TenantLimits& limits;
    InboxCalls& inbox;
    Departures& departures;
    RetainedFeeds& feeds;
    SysFeed& sys;
    QueueCalls& queues;
    Consumers& consumers;
    StreamReaders& readers;
  };
  Subscriptions(LoopState& loop, const Parts& parts) : loop_(loop), parts_(parts) {}

  /// Handles the SUBSCRIBE or UNSUBSCRIBE that was just received.
  void change(Connection& from);
  /// Removes the subscriptions of a closed connection, except those stored in an inbox.
  void drop_all(session::Session& session);

  /// A SUBSCRIBE or UNSUBSCRIBE that an operator makes on behalf of a client. The client's
  /// permission to subscribe is not checked, but its permission to receive each message still is.
  struct OperatorChange {
    std::string filter;
    std::optional<codec::QoS> qos;  ///< the QoS to subscribe with, or absent to unsubscribe
    /// Receives the result of the change, either at once or later. The client gets no ack.
    std::function<void(codec::ReasonCode)> done;
  };
  void change(Connection& client, OperatorChange wanted);
  void change(const AwaySession& session, OperatorChange wanted);

  void tick();
  void on_answers(const RouteAnswers& answers);
  void completed(const SubscribeWait& wait, const inbox::Completion& completion);
  void completed(const UnsubscribeWait& wait, const inbox::Completion& completion);

  /// The number of pending acks.
  std::size_t size() const { return pending_.size(); }

 private:
  static constexpr std::string_view kOfSession = "subscriptions of a session";

  /// A granted subscription that is owed retained messages once its SUBACK is written.
  struct WantsRetained {
    retain::Feed::Wanted wanted;
    std::uint32_t entry = 0;  // the filter's index in the SUBSCRIBE
  };
  /// A SUBACK or UNSUBACK that waits for routes. A persistent session's changes are completed even
  /// if the connection closes, and its Detach waits for them.
  struct PendingAck {
    std::uint64_t session = 0;
    std::uint16_t packet_id = 0;
    bool unsubscribe = false;
    std::vector<codec::ReasonCode> reasons{};
    std::vector<WantsRetained> wants{};
    session::Place place = 0;  // of its retained messages in the session's queue, if it must wait
    std::string filters{};     // the packet's filters, comma-separated, if detailed logging is on
    // The number of things that the ack still waits for: one for each unfinished filter, or one for
    // the retain lease.
    std::size_t waiting = 0;
    // Persistent sessions only:
    std::shared_ptr<PersistentSession> persistent{};
    inbox::Name name{};
    inbox::Incarnation incarnation = 0;
    std::uint32_t max_group_members = 0;
    bool of_bridge = false;
    /// True if the outcome is unknown, because this node's liveness epoch has ended or the session
    /// was taken over. In both cases the connection is about to close, and no ack is sent.
    bool is_fenced = false;
    // Set if an operator made the change. It gets the result, and the client gets no ack.
    std::function<void(codec::ReasonCode)> to_operator{};
    Reservation routes{};
    std::map<std::string, std::string> topics{};  // queue::Membership::topics, by stored filter
    std::string stream_start{};                   // see StreamReaders::kStartProperty
    std::string why{};  // the Reason String for a refused subscription to a stream
    /// The filters, if they are a listener's automatic subscriptions, which get no SUBACK.
    std::optional<std::vector<std::string>> automatic{};

    /// True if the client's later publishes wait for the ack. They must find a new route, and must
    /// not find the old route of a persistent session.
    bool holds_publishes() const { return !unsubscribe || persistent != nullptr; }
  };
  /// The context of a pending change of a route or a queue membership. It identifies one filter of
  /// a SUBSCRIBE or UNSUBSCRIBE, and has the data to undo a subscription that is refused.
  struct Token {
    AckEntry ack;
    std::string filter;       // the full filter, including any `$share` prefix
    std::string adding{};     // key in adding_; empty if the request is not counted there
    bool inbox = false;       // true for a persistent session, whose inbox must learn of a removal
    std::uint64_t holds = 0;  // if set, only the Detach of this session waits, and no ack
  };

  void subscribe(Connection& from);
  void unsubscribe(Connection& from);
  PendingAck pending_ack(const Connection& from, std::uint16_t packet_id, bool unsubscribe);
  void reserve_feed(session::Session& session, const codec::Subscribe& packet, PendingAck& pending);
  void finish_packet(session::Session& session, std::uint64_t key, PendingAck pending);
  void start_reader(const StreamReaders::Wanted& wanted, const Token& token);
  void acknowledge(session::Session& session, PendingAck pending);
  codec::ReasonCode judge(Connection& from, std::string_view filter, const topic::Filter& parsed,
                          codec::QoS qos, std::uint32_t subscription_id, bool by_operator);
  codec::ReasonCode check_stream(Connection& from, std::string& filter, PendingAck& pending);
  void finish_automatic(Connection& client, const PendingAck& pending);
  bool leaves_mount_point(Connection& from, const std::string& filter, std::string_view present,
                          PendingAck& pending);
  void hint_at_presence(const session::Session& session, std::string_view filter);
  codec::ReasonCode subscribe_one(Connection& from, codec::Subscribe::Entry& entry,
                                  std::uint32_t subscription_id, AckEntry ack, PendingAck& pending);
  codec::ReasonCode subscribe_here(session::Session& session, const topic::Filter& parsed,
                                   const std::string& filter, const SubscriptionChange& change,
                                   PendingAck& pending);
  void want_retained(const topic::Filter& parsed,
                     const session::Session::Subscription& subscription, bool replaced,
                     std::uint32_t entry, PendingAck& pending);
  codec::ReasonCode unsubscribe_one(Connection& from, std::string& filter, AckEntry ack,
                                    PendingAck& pending);
  void drop(session::Session& session, const std::string& filter);
  void count_refusal(const PendingAck& pending, std::string_view limit);
  std::uint64_t wait_for(Token token);
  void routed(const Token& done, dispatch::SubscribeOutcome outcome);
  void answer(const Token& done, dispatch::SubscribeOutcome outcome);
  bool awaits_lease(std::uint64_t key, PendingAck& pending);
  void settle(std::uint64_t key);

  // Persistent sessions only:
  codec::ReasonCode subscribe_kept(Connection& from, const std::string& filter,
                                   const SubscriptionChange& change, PendingAck& pending);
  codec::ReasonCode unsubscribe_kept(Connection& from, const std::string& filter, AckEntry ack,
                                     PendingAck& pending);
  bool is_routed(const PendingAck& pending, const std::string& filter,
                 const session::Session::Subscription& wanted);
  bool enqueue_change(const PendingAck& pending, const std::string& filter,
                      const SubscriptionChange& change);
  bool begin_change(const PendingAck& pending, const std::string& filter,
                    const SubscriptionChange& change);
  void next_change(PersistentSession& persistent, const std::string& filter);
  void submit_subscribe(const PendingAck& pending, SubscribeWait wait);
  void add_route(const PendingAck& pending, const Token& token,
                 const inbox::Subscription& subscription, bool was_routed);
  bool try_again(const SubscribeWait& wait);
  bool begin_removal(const PendingAck& pending, const std::string& filter, AckEntry ack);
  bool finish_in_inbox(const Token& done, dispatch::SubscribeOutcome outcome);
  static dist::InboxReceiver route_of(const PendingAck& pending,
                                      const inbox::Subscription& subscription);

  LoopState& loop_;
  const Parts parts_;
  absl::flat_hash_map<std::uint64_t, PendingAck> pending_;  // keyed by AckEntry::pending
  absl::flat_hash_map<std::uint64_t, Token> tokens_;        // pending route requests
  // The number of pending requests to add a route. The key is tenant + '\0' + filter.
  absl::flat_hash_map<std::string, std::uint32_t> adding_;
  // Keys in pending_ of the SUBACKs that wait for the retain lease; see awaits_lease().
  std::vector<std::uint64_t> unleased_;
  // The readers that the present packet asks for. They start once its ack is in pending_.
  std::vector<std::pair<StreamReaders::Wanted, Token>> starting_;
  std::uint64_t last_pending_ = 0;
  std::uint64_t last_token_ = 0;
  mqtt::TimeMs next_hint_ms_ = 0;
};

}  // namespace skald::broker
