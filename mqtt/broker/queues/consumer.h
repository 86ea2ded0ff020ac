// One shared subscription of one connection, as a consumer of its queue. It sends the claimed
// messages to the client in order, and reports their outcomes to the queue.
//
// A *claim* is a message that the queue has assigned to this consumer. A QoS 2 claim of a
// persistent session is *handed over* to the session's inbox, from where it is sent like any stored
// message. It counts against the consumer's limit of open claims (its credit) until the client has
// received it.
//
// Owned by Consumers. It ends before its session does.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "mqtt/broker/queues/queue_calls.h"
#include "mqtt/broker/queues/sent_claims.h"
#include "mqtt/queue/claim_buffer.h"

namespace skald::broker {

class Consumer : public std::enable_shared_from_this<Consumer> {
 public:
  /// The state that the consumers of one connection share.
  struct Siblings {
    std::size_t buffered_bytes = 0;
    /// The consumer that has a suspect to send alone (mqtt/queue/retries.h), or awaits its ack. The
    /// others send nothing meanwhile. 0: none.
    std::uint64_t alone = 0;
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
  bool may_own(inbox::Seq seq) const { return handing_bytes_ > 0 && early_.contains(seq); }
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

  std::uint64_t number() const { return settle_.consumer.number; }
  session::Session& session() const { return session_; }
  const Subscription& subscription() const { return subscription_; }
  /// True if this consumer has pending messages: here, at the queue, or in the session's inbox.
  bool has_work() const {
    return !buffer_.empty() || !handed_.empty() || (is_active_ && buffer_.has_gap());
  }
  bool is_idle() const {
    return !has_work() && sent_.empty() && finished_ == 0 && rejected_.empty();
  }
  /// True if this consumer has ever passed a message (queue::Outcome::passed).
  bool has_passed() const { return has_passed_; }
  /// True if an operator has taken away a message that this consumer still works on.
  bool is_revoked() const {
    return revoked_ != 0 && (revoked_ > buffer_.taken_up_to() || sent_.contains(revoked_));
  }

  // These flags are maintained by the owner, Consumers.
  bool has_joined = false;
  bool is_touched = false;
  std::uint64_t rights = 0;  // LoopRights::digest() at the last review
  bool is_partial = false;   // as its route says (dist::SessionMember)

 private:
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
  std::string topics_ = subscription_.topics.value_or("");
  queue::ClaimBuffer buffer_;
  Siblings& siblings_;
  // The last message that was in the session's inbox when this consumer was created. Until the
  // client has received it, only as much is moved from the queue to the inbox as the window takes.
  // Otherwise a client that keeps reconnecting would hoard more of the group's messages each time.
  const inbox::Seq earlier_;
  SentClaims sent_;
  std::map<std::uint64_t, std::uint32_t> tries_;  // of the buffered claims that are redeliveries
  std::string properties_;                        // of the redelivery that is being sent
  // Maps each claim that was handed over to the session's inbox to its sequence number there. The
  // number is 0 until the inbox answers.
  std::map<std::uint64_t, inbox::Seq> handed_;
  // The calls of left_inbox() while a sequence number in handed_ is not known yet.
  std::map<inbox::Seq, inbox::Receipt::Outcome> early_;
  std::size_t handing_bytes_ = 0;  // bytes being moved to the session's inbox, not yet confirmed
  queue::Settle settle_;           // the next Settle to send
  std::uint32_t finished_ = 0;     // the number of finished claims recorded in settle_
  // Claims that the client has rejected. They are held for a tick if the queue itself would retry
  // at once.
  std::vector<std::uint64_t> rejected_;
  std::uint32_t credit_ = 1;
  mqtt::TimeMs fetch_ms_ = 0;  // earliest time of the next fetch
  mqtt::TimeMs fetch_pause_ms_ = 0;
  std::uint64_t oldest_ = 0;  // oldest_claim() at the last tick
  // How long that has been so. It advances with each tick, so a pause of the process does not
  // count.
  mqtt::TimeMs oldest_ms_ = 0;
  // From the last Claims:
  std::uint64_t alone_ = 0;
  std::uint64_t revoked_ = 0;
  std::uint32_t ack_timeout_s_ = 0;
  std::uint32_t prefetch_ = 0;
  bool delays_retries_ = false;
  const bool follows_;  // an earlier consumer of this subscription has sent messages
  bool is_active_ = true;
  bool is_ordered_ = false;
  bool has_passed_ = false;
};

}  // namespace skald::broker
