// Publishes delayed messages that are due, by the rules of a client's publishes: each needs its
// admission, and waits for receivers that are behind (stand_ins.h).
//
// A message that is refused for now, or whose author is banned, disabled or has left, returns to
// its queue for a pause, so it holds up only its own line (mqtt/state/queue/due_order.h). The
// pauses end early when the author is admitted again. A message that can never pass, or whose
// author is deleted, is dropped and counted.
//
// A part of the loop's broker. It loses nothing by forgetting a message, whose claim stays open.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <tuple>

#include "mqtt/broker/publishing/stand_ins.h"
#include "mqtt/broker/queues/queue_calls.h"

namespace skald::broker {

class DueMessages {
 public:
  /// Gets Outcome::done, Outcome::rejected for another try, or Outcome::discarded. Absent:
  /// it was not published within ReceiverKind::kTimeoutMs, so its queue may have another leader.
  using Told = std::function<void(std::optional<queue::Outcome>)>;

  /// All arguments must outlive this object.
  DueMessages(LoopState& loop, QueueCalls& calls, StandIns& stand_ins)
      : loop_(loop), calls_(calls), stand_ins_(stand_ins) {}

  /// `stored` is the message as its queue has it, and `lowest` the lowest claim that is open.
  void add(mqtt::PublicationView stored, std::uint64_t claim, std::uint64_t lowest, Told told);
  /// Forgets the tenant's messages that wait here.
  void recall(const std::string& tenant);
  void tick();

 private:
  /// The authors for whom a tenant's messages are held.
  struct Barred {
    using Key = std::tuple<std::string, std::string, auth::Generation>;  // with user and client id
    std::map<Key, mqtt::TimeMs> held_ms;
    std::size_t bytes = 0;
  };

  void publish(Publish&& due, mqtt::TimeMs arrived_ms, Told told);
  RefusalRef judge_author(std::string_view tenant, const Author& author, mqtt::TimeMs arrived_ms);
  queue::Outcome not_published(std::string_view tenant, const Refusal& why, bool has_left = false);
  void note_barred(std::string_view tenant, const Author& author);
  void wake(const std::string& tenant, queue::Offset from);

  LoopState& loop_;
  QueueCalls& calls_;
  StandIns& stand_ins_;
  std::uint64_t recalls_ = 0;
  std::map<std::string, Barred> barred_;  // by tenant
  mqtt::TimeMs review_ms_ = 0;            // when tick() next judges them
  // The earliest times of the next warnings about a message that waits, and one that is dropped.
  mqtt::TimeMs warn_of_wait_ms_ = 0;
  mqtt::TimeMs warn_of_drop_ms_ = 0;
};

}  // namespace skald::broker
