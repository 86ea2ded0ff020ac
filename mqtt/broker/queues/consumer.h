// One shared subscription of one connection, as a consumer of its queue. It sends the claimed
// messages to the client in order, and reports their outcomes to the queue.
//
// A *claim* is a message that the queue has assigned to this consumer. The consumer's *credit*
// limits its open claims. A QoS 2 claim of a persistent session is *handed over* (hand_overs.h).
//
// Owned by Consumers. It ends before its session does.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "mqtt/broker/queues/ack_timer.h"
#include "mqtt/broker/queues/fetch_backoff.h"
#include "mqtt/broker/queues/hand_overs.h"
#include "mqtt/broker/queues/queue_calls.h"
#include "mqtt/broker/queues/redeliveries.h"
#include "mqtt/broker/queues/sent_claims.h"
#include "mqtt/broker/queues/settlement.h"
#include "mqtt/state/queue/claim_buffer.h"

namespace skald::broker {

class Consumer : public std::enable_shared_from_this<Consumer> {
 public:
  /// The state that the consumers of one connection share.
  struct Siblings {
    std::size_t buffered_bytes = 0;
    /// The consumer that has a suspect to send alone (mqtt/state/queue/retries.h), or awaits its
    /// ack. The others send nothing meanwhile. 0: none.
    std::uint64_t sole_sender = 0;
    /// The jobs that the client has refused in its inbox, until a consumer knows one as its own.
    std::map<inbox::Seq, inbox::Message> refused;
  };

  struct Subscription {
    /// The filter from the SUBSCRIBE. `$queue/NAME` is expanded to `$queue/NAME/FILTER`.
    std::string filter;
    session::Session::Subscription granted;
    inbox::Incarnation incarnation = 0;   ///< 0: the session is transient
    std::optional<std::string> topics{};  ///< see queue::Membership; absent after a resume
  };

  /// `siblings` must outlive this object. `replaced` is the subscription's earlier consumer, if
  /// any.
  Consumer(LoopState& loop, QueueCalls& calls, session::Session& session, std::uint64_t number,
           Subscription subscription, Siblings& siblings, const Consumer* replaced);

  /// Takes the messages that the queue has newly assigned to this consumer. Without `has_room` they
  /// are not buffered, and are fetched again later.
  void hear(const queue::Claims& claims, bool has_room);
  /// Sends the buffered messages while the client has room for them.
  void send(session::WireForms& forms);
  /// Requests messages that the queue has assigned to this consumer, but that have not arrived.
  void fetch();
  void acknowledged(std::uint64_t claim, bool negatively);
  /// Takes a message that has left the session's inbox without a positive ack. If it was handed
  /// over by this consumer, its claim ends with that outcome.
  void left_inbox(inbox::Seq seq, inbox::Receipt::Outcome outcome);
  /// True while the answer to a hand-over may still show that such a message is its own.
  bool may_own(inbox::Seq seq) const { return hand_overs_.may_own(seq); }
  /// Sets the maximum number of unfinished messages that the queue may assign to this consumer, and
  /// notifies the queue. Set `is_told` to skip the notification if the Join request already carries
  /// the value.
  void set_credit(std::uint32_t credit, bool is_told);
  /// Reports finished messages to the queue in batches: when their number reaches half of the
  /// consumer's limit (its credit), or when no other message is pending.
  void end_round();
  /// Reports all finished messages to the queue now.
  void settle_all();
  /// Reports all remaining finished messages to the queue. Returns true if the client has not
  /// answered its oldest claim within the queue's `ack_timeout_s`. That claim is then charged a
  /// try, and the caller must close the connection, because MQTT forbids a resend on it
  /// [MQTT-4.4.0-1].
  bool tick(bool may_time_out);
  /// Tells the queue to assign no more messages to this consumer, and to take back the unsent ones.
  /// For `keeps_sent`, see queue::Leave.
  void leave(bool keeps_sent, QueueCalls::Answered answered = {});

  std::uint64_t number() const { return settlement_.consumer().number; }
  session::Session& session() const { return session_; }
  const Subscription& subscription() const { return subscription_; }
  /// True if this consumer has pending messages: here, at the queue, or in the session's inbox.
  bool has_work() const {
    return !buffer_.empty() || !hand_overs_.empty() || (is_active_ && buffer_.has_gap());
  }
  bool is_idle() const { return !has_work() && sent_.empty() && settlement_.empty(); }
  /// True if this consumer has ever passed a message (queue::Outcome::passed).
  bool has_passed() const { return settlement_.has_passed(); }
  /// True if an operator has taken away a message that this consumer still works on.
  bool is_revoked() const {
    const std::uint64_t claim = terms_.revoked;
    return claim != 0 && (claim > buffer_.taken_up_to() || sent_.contains(claim));
  }

  // These flags are maintained by the owner, Consumers.
  bool has_joined = false;
  bool is_touched = false;
  std::uint64_t rights = 0;  // LoopRights::digest() at the last review
  bool is_partial = false;   // as its route says (dist::SessionMember)

 private:
  /// The queue's orders, from its last Claims.
  struct Terms {
    std::string topics;         // the filter that messages must match; empty: any
    std::uint64_t suspect = 0;  // the claim that must be the connection's only one
    std::uint64_t revoked = 0;  // the last claim that an operator has taken away
    std::uint32_t ack_timeout_s = 0;
    std::uint32_t prefetch = 0;
    bool delays_retries = false;
    bool is_ordered = false;
  };

  bool send_one(session::WireForms& forms, std::uint64_t claim, mqtt::PublicationView& publication);
  session::Session::Offer judge(std::uint64_t claim, mqtt::PublicationView& publication,
                                const session::Delivery& delivery);
  std::uint64_t oldest_claim() const;
  void hand_over(std::uint64_t claim, mqtt::PublicationView& publication);
  void handed_over(std::uint64_t claim, const inbox::OperationResult& result);
  void refused(std::uint64_t claim);
  void finish(std::uint64_t claim, queue::Outcome outcome);
  void settle();

  LoopState& loop_;
  QueueCalls& calls_;
  session::Session& session_;
  const Subscription subscription_;
  const std::string queue_;  // the queue's id
  const std::string group_;
  Siblings& siblings_;
  Terms terms_;
  // A claim passes through these in order: it is buffered, sent or handed over, and settled.
  FetchBackoff backoff_;
  queue::ClaimBuffer buffer_;
  Redeliveries redeliveries_;
  SentClaims sent_;
  HandOvers hand_overs_;
  AckTimer ack_timer_;
  Settlement settlement_;
  const bool follows_;  // an earlier consumer of this subscription has sent messages
  bool is_active_ = true;
};

}  // namespace skald::broker
