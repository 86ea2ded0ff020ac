// Manages the shared subscriptions of this loop's connections. It joins and leaves their queues,
// and maintains their routes. It also divides each connection's send window among that connection's
// shared subscriptions.
//
// A part of the loop's broker. A subscription first joins its queue, then its routes are added, and
// then SUBACK is sent. A subscription that replaces another gets a new consumer; the old consumer
// stays until the messages that it has sent are acked.
//
// Bound: a connection buffers at most kBufferedBytes of claimed messages, plus one queue::Claims.
// Further messages stay in their queues until there is room.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <unordered_map>
#include <vector>

#include "mqtt/broker/connections/departures.h"
#include "mqtt/broker/connections/message_source.h"
#include "mqtt/broker/queues/consumer.h"
#include "mqtt/broker/queues/inherited_jobs.h"

namespace skald::broker {

class Consumers final : public MessageSource {
 public:
  static constexpr std::size_t kBufferedBytes = 1 << 20;

  /// Receives the result of join(). It is never called once the node's liveness epoch has ended.
  using Joined = std::function<void(dispatch::SubscribeOutcome)>;

  Consumers(LoopState& loop, QueueCalls& calls, Departures& departures)
      : MessageSource(session::Source::groups),
        loop_(loop),
        calls_(calls),
        departures_(departures) {}

  /// Joins the subscription's queue for the connection numbered `session`. A persistent session
  /// joins even if that connection has closed. For `max_members`, see queue::Join.
  void join(std::uint64_t session, const inbox::Name& name,
            const Consumer::Subscription& subscription, std::uint32_t max_members, Joined joined);
  /// Rejoins the queues of a persistent session that has reconnected. Its CONNACK waits for its
  /// routes, so that it gets each QoS 0 message that is published afterwards.
  void resume(Connection& connection) override;
  /// Call this when the client's rights may have changed. It replaces the consumers that have acted
  /// on the old rights, so that their queues offer passed messages again.
  /// A subscription that the rules now deny stays, but has no consumer until they allow it again.
  void review(Connection& connection) override;
  /// Handles an UNSUBSCRIBE. Returns false, without calling `done`, if the connection has no such
  /// consumer.
  bool leave(std::uint64_t session, const std::string& filter, QueueCalls::Done done);
  /// Call this when the connection ends. The session is detached only after its queues have been
  /// told.
  void drop(Connection& connection) override;

  /// The consumer of the connection's first shared subscription, or null.
  Consumer* first_of(std::uint64_t session) const;

  void hear(const queue::Claims& claims);
  void send(Connection& client) override { serve(client.session(), kTriesInVain); }
  void acknowledged(Connection& client, const session::Claim& claim, bool negatively) override;
  // For a persistent session: a message of a group was read from its inbox and sent; any message
  // has left its inbox without a positive ack.
  void sent_from_inbox(const Connection& client, const inbox::Message& message);
  void left_inbox(const Connection& client, inbox::Seq seq, inbox::Receipt::Outcome outcome);
  void end_round();
  void tick() override;

 private:
  /// Limits the work of one call of serve(). It stops after trying this many consumers that could
  /// not send anything. The remaining consumers wait for the next tick.
  static constexpr std::size_t kTriesInVain = 16;

  /// The consumers of one connection. The containers hold consumer numbers.
  struct Client {
    // The consumer of each subscription.
    std::map<std::string, std::uint64_t, std::less<>> by_filter;
    // The subscriptions that have no consumer, because the rules deny them.
    std::map<std::string, Consumer::Subscription> denied;
    // All consumers, including those that have left and only await acks.
    std::set<std::uint64_t> all;
    std::set<std::uint64_t> working;  // consumers that have pending messages (Consumer::has_work())
    std::uint64_t served = 0;         // the next round robin in serve() starts after this consumer
    std::uint32_t credit = 0;         // limit on unfinished messages for each consumer
    Consumer::Siblings siblings;

    bool has_room() const { return siblings.buffered_bytes < kBufferedBytes; }
  };

  void take_back_refused(const Connection& connection, Client& client);
  std::uint64_t next_number() { return ++last_number_ << 8 | loop_.index; }
  Consumer* find(std::uint64_t number) const;
  Consumer* find(std::uint64_t session, std::string_view filter) const;
  QueueCalls::Founding founding(queue::Join join, std::uint64_t session, const std::string& filter);
  bool leave_if_denied(Connection& connection, Consumer::Subscription subscription);
  void on_joined(std::uint64_t number, const queue::Answer& answer);
  bool is_partial(const Consumer& consumer) const;
  void route_member(Consumer& consumer, RouteRequest::Kind kind, QueueCalls::Done done = {});
  void share_window(Client& client, const session::Session& session);
  void serve(session::Session& session, std::size_t tries_in_vain);
  void touch(Consumer& consumer);

  LoopState& loop_;
  QueueCalls& calls_;
  Departures& departures_;
  InheritedJobs inherited_{loop_, calls_};
  absl::flat_hash_map<std::uint64_t, std::shared_ptr<Consumer>> consumers_;
  std::unordered_map<std::uint64_t, Client> clients_;  // by session
  std::vector<std::uint64_t> touched_;                 // consumers that were active in this round
  std::set<std::uint64_t> watched_;  // consumers that the tick visits, as they may have work
  std::uint64_t last_number_ = 0;
  session::WireForms forms_;
};

}  // namespace skald::broker
