// The shared subscriptions of this loop's connections: they join and leave their queues, have their
// routes, and share the send window of their connection as credit.
//
// A part of the loop's broker. The order of a subscription is: Join, routes, SUBACK. One that
// replaces another is a new consumer, and the old one keeps the claims that it has sent.
//
// Bound: a connection has kBufferedBytes of claimed messages in memory, and one queue::Claims more.
// Further ones stay in their queues until it has room.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <unordered_map>
#include <vector>

#include "mqtt/broker/queues/consumer.h"
#include "mqtt/broker/sessions/departures.h"

namespace skald::broker {

class Connection;

class Consumers {
 public:
  static constexpr std::size_t kBufferedBytes = 1 << 20;

  /// Never called once the node's liveness epoch has ended.
  using Joined = std::function<void(dispatch::SubscribeOutcome)>;

  Consumers(LoopState& loop, QueueCalls& calls, Departures& departures)
      : loop_(loop), calls_(calls), departures_(departures) {}

  /// A persistent session becomes a member also when its connection `session` is over.
  /// `max_members`: see queue::Join.
  void join(std::uint64_t session, const inbox::Name& name,
            const Consumer::Subscription& subscription, std::uint32_t max_members, Joined joined);
  /// A persistent session has come back.
  void resume(Connection& connection);
  /// UNSUBSCRIBE. False: the connection has no such consumer, and `done` is not called.
  bool leave(std::uint64_t session, const std::string& filter, QueueCalls::Done done);
  /// The connection is over. Its session is not detached before its queues know.
  void drop(Connection& connection);

  void hear(const queue::Claims& claims);
  /// The client has taken bytes or sent acks. Requires: Connection::consumes.
  void progressed(session::Session& session) { serve(session, kTriesInVain); }
  void end_round();
  void tick();

 private:
  /// After so many consumers of a connection could send nothing, the others wait for the tick.
  static constexpr std::size_t kTriesInVain = 16;

  /// Consumers go by their numbers.
  struct Client {
    std::map<std::string, std::uint64_t, std::less<>> by_filter;  // of its subscriptions
    std::set<std::uint64_t> all;                                  // also those that only await acks
    std::set<std::uint64_t> working;                              // see Consumer::has_work
    std::uint64_t served = 0;  // the last one that could send: they take turns
    std::uint32_t credit = 0;  // of each
    std::size_t buffered_bytes = 0;

    bool has_room() const { return buffered_bytes < kBufferedBytes; }
  };

  std::uint64_t next_number() { return ++last_number_ << 8 | loop_.index; }
  Consumer* find(std::uint64_t number) const;
  Consumer* find(std::uint64_t session, std::string_view filter) const;
  QueueCalls::Founding founding(queue::Join join, std::uint64_t session, const std::string& filter);
  void on_joined(std::uint64_t number, const queue::Answer& answer);
  void route_member(const Consumer& consumer, RouteRequest::Kind kind, QueueCalls::Done done = {});
  void share_window(Client& client, const session::Session& session);
  void serve(session::Session& session, std::size_t tries_in_vain);
  void take_acks();
  void touch(Consumer& consumer);

  LoopState& loop_;
  QueueCalls& calls_;
  Departures& departures_;
  absl::flat_hash_map<std::uint64_t, std::shared_ptr<Consumer>> consumers_;
  std::unordered_map<std::uint64_t, Client> clients_;  // by session
  std::vector<std::uint64_t> touched_;                 // in this round
  std::set<std::uint64_t> watched_;                    // by the tick: they may not be idle
  std::uint64_t last_number_ = 0;
  session::WireForms forms_;
};

}  // namespace skald::broker
