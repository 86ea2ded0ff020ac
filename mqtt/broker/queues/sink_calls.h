// Passes a sink's requests for its state to its queue (mqtt/state/queue/sink_state.h). A sink sends
// them as publishes, which nobody else gets.
//
// A part of the loop's broker. The queue applies a request after the acks that came before it, and
// before those that follow its PUBACK. The answer to a read follows the retained messages of the
// sink's subscriptions, so the sink knows that it has them all. A sink has one read at a time.
#pragma once

#include <map>
#include <string>

#include "mqtt/broker/queues/consumers.h"
#include "mqtt/broker/retained/retained_feeds.h"

namespace skald::broker {

class SinkCalls {
 public:
  SinkCalls(LoopState& loop, QueueCalls& calls, Consumers& consumers, const RetainedFeeds& feeds)
      : loop_(loop), calls_(calls), consumers_(consumers), feeds_(feeds) {}

  void receive(Connection& from, const mqtt::PublicationView& request);
  /// Sends the answers that had to wait.
  void tick();

 private:
  void answered(std::uint64_t session, const queue::Answer& answer);
  bool send(std::uint64_t number, std::string_view payload);

  LoopState& loop_;
  QueueCalls& calls_;
  Consumers& consumers_;
  const RetainedFeeds& feeds_;
  std::map<std::uint64_t, std::string> unsent_;  // answers, by session number
  session::WireForms forms_;
};

}  // namespace skald::broker
