// One shared subscription of one connection, as a consumer of its queue: it sends its claims to the
// client in order, and tells the queue what became of them.
//
// A QoS 2 claim of a persistent member is *handed over* to the member's inbox, from where it is
// sent like any stored message. It holds its credit until the client has received it.
//
// Owned by Consumers. It ends before its session does.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "mqtt/broker/queues/queue_calls.h"
#include "mqtt/queue/claim_buffer.h"

namespace skald::broker {

class Consumer : public std::enable_shared_from_this<Consumer> {
 public:
  /// A connection that holds claims of an ordered queue, and settles none for so long, is closed.
  static constexpr mqtt::TimeMs kOrderedPatienceMs = 60'000;

  struct Subscription {
    std::string filter;  ///< as subscribed; `$queue/NAME` with the filter of its queue
    session::Session::Subscription granted;
    inbox::Incarnation incarnation = 0;  ///< of a persistent session's; 0: transient
  };

  /// `buffered_bytes`: of all consumers of the connection; it adds its own.
  Consumer(LoopState& loop, QueueCalls& calls, session::Session& session, std::uint64_t number,
           Subscription subscription, std::size_t& buffered_bytes);

  /// `has_room`: for their messages in memory. Otherwise they are asked for later.
  void hear(const queue::Claims& claims, bool has_room);
  /// Sends claims while the client has room.
  void send(session::WireForms& forms);
  /// Asks for claims that have not come.
  void fetch();
  void acknowledged(std::uint64_t claim, bool negatively);
  /// `is_told`: by its Join. Otherwise a Settle leaves now.
  void set_credit(std::uint32_t credit, bool is_told);
  /// Tells the queue when half of the credit is done, or nothing is in flight.
  void end_round();
  /// Tells the rest.
  void tick();
  /// See queue::Leave.
  void leave(bool keeps_sent, QueueCalls::Answered answered = {});

  std::uint64_t number() const { return settle_.consumer.number; }
  session::Session& session() const { return session_; }
  const Subscription& subscription() const { return subscription_; }
  /// Claims wait here or at the queue, or for the client to get them from its inbox.
  bool has_work() const {
    return !buffer_.empty() || !handed_.empty() || (is_active_ && buffer_.has_gap());
  }
  bool is_idle() const {
    return !has_work() && in_flight_ == 0 && finished_ == 0 && rejected_.empty();
  }
  bool blocks_order() const { return is_ordered_ && stalled_ms_ >= kOrderedPatienceMs; }

  // Marks of Consumers.
  bool has_joined = false;
  bool is_touched = false;

 private:
  bool send_one(session::WireForms& forms, std::uint64_t claim, mqtt::PublicationView& publication);
  void hand_over(std::uint64_t claim, mqtt::PublicationView& publication);
  void handed_over(std::uint64_t claim, const inbox::OperationResult& result);
  void finish(std::uint64_t claim, queue::Outcome outcome);
  void settle();
  void settle_all();

  LoopState& loop_;
  QueueCalls& calls_;
  session::Session& session_;
  const Subscription subscription_;
  const std::string queue_;  // its id
  const std::string group_;
  queue::ClaimBuffer buffer_;
  std::size_t& buffered_bytes_;
  // The end of the inbox when it began. Nothing is handed over before the client has received that:
  // otherwise each new connection would take one more window out of the group.
  const inbox::Seq earlier_;
  std::uint32_t in_flight_ = 0;                 // sent to the client
  std::map<std::uint64_t, inbox::Seq> handed_;  // by claim; 0: the inbox has not answered
  std::size_t handing_bytes_ = 0;               // of those without an answer
  queue::Settle settle_;                        // the next one
  std::uint32_t finished_ = 0;                  // claims in it
  std::vector<std::uint64_t>
      rejected_;  // they wait for the tick, or they would go round at full speed
  std::uint32_t credit_ = 1;
  mqtt::TimeMs fetch_ms_ = 0;  // not before
  mqtt::TimeMs fetch_pause_ms_ = 0;
  mqtt::TimeMs stalled_ms_ = 0;  // counted in ticks: a standstill of the node does not count
  bool is_active_ = true;
  bool is_ordered_ = false;
};

}  // namespace skald::broker
