// Publishes delayed messages that are due, by the rules of a client's publishes: each needs its
// admission, and receivers that are behind pause the others. For that, each tenant's messages have
// a session without a connection as their publisher (Session::stand_in()).
//
// A message that is refused for now, or whose author is banned or disabled, returns to its queue
// for a pause, so it holds up only its own line (mqtt/queue/due_order.h). One that can never pass,
// or whose author is deleted, is dropped and counted.
//
// A part of the loop's broker. It loses nothing by forgetting a message, whose claim stays open.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "mqtt/broker/publishing/ingress.h"

namespace skald::broker {

class DueMessages {
 public:
  /// Gets Outcome::done, Outcome::rejected for another try, or Outcome::discarded. Absent:
  /// it was not published within ReceiverKind::kTimeoutMs, so its queue may have another leader.
  using Told = std::function<void(std::optional<queue::Outcome>)>;

  /// All arguments must outlive this object.
  DueMessages(LoopState& loop, Ingress& ingress) : loop_(loop), ingress_(ingress) {}

  /// `stored` is the message as its queue has it, and `lowest` the lowest claim that is open. Call
  /// go_on() after the last one.
  void add(mqtt::PublicationView stored, std::uint64_t claim, std::uint64_t lowest, Told told);
  /// Publishes as many as may go now. Call it also when a stand-in is no longer paused.
  void go_on();
  void tick();
  bool empty() const { return publishers_.empty(); }

 private:
  struct Due {
    Publish publish;
    mqtt::TimeMs arrived_ms = 0;
    mqtt::TimeMs until_ms = 0;
    Told told;
  };
  struct Publisher {
    explicit Publisher(session::Workspace& workspace) : session(workspace) {}

    session::Session session;
    std::deque<Due> due;
    mqtt::TimeMs used_ms = 0;
  };

  void go_on(Publisher& publisher);
  void publish(Publisher& publisher, Due due);
  RefusalRef judge_author(const Due& due);
  queue::Outcome not_published(std::string_view tenant, const Refusal& why);

  LoopState& loop_;
  Ingress& ingress_;
  std::map<std::string, Publisher> publishers_;  // by tenant
  // The earliest times of the next warnings about a message that waits, and one that is dropped.
  mqtt::TimeMs warn_of_wait_ms_ = 0;
  mqtt::TimeMs warn_of_drop_ms_ = 0;
  std::uint64_t last_number_ = 0;
};

}  // namespace skald::broker
