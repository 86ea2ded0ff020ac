// Takes back the jobs that a persistent member refuses after a reconnect.
//
// A QoS 2 message of a queue moves to the member's inbox, and its claim ends with the connection
// (consumer.h). If the next connection refuses it, only the loop can still save it: it appends the
// message to its declared queue again, or to the dead letters if the member subscribes under
// `$share/`.
//
// Owned by Consumers. Bound: the messages count in LoopState::transit_memory until the client has
// answered. Without room there, a refusal drops the message, which is counted.
#pragma once

#include <map>
#include <utility>

#include "mqtt/broker/connections/connection.h"
#include "mqtt/broker/queues/queue_calls.h"

namespace skald::broker {

class InheritedJobs {
 public:
  InheritedJobs(LoopState& loop, QueueCalls& calls) : loop_(loop), calls_(calls) {}

  /// Takes each message of a group that is sent from the inbox. Those of an earlier connection may
  /// arrive there at any time, because the leader hands them over if that node has died.
  void sent(const Connection& client, const inbox::Message& message);
  /// Null if it is not kept.
  const inbox::Message* find(const Connection& client, inbox::Seq seq) const;
  /// Requires: no consumer has a claim for the job.
  void refused(const Connection& client, const inbox::Message& job);
  /// Forgets the messages that are answered, or whose connection has ended.
  void tick();

 private:
  LoopState& loop_;
  QueueCalls& calls_;
  tenant::Pool memory_{loop_.transit_memory};
  std::map<std::pair<std::uint64_t, inbox::Seq>, inbox::Message> jobs_;  // by session
};

}  // namespace skald::broker
