// Carries out the tasks of queues that involve other ranges. It changes routes, removes members
// whose subscription has ended, and moves messages to inboxes or other queues when no connection
// holds them (queue::Transfer). It also publishes delayed messages that are due. It runs on the
// first loop of the node that leads the queue's range.
//
// A part of the loop's broker. It keeps nothing that the next leader would need: each step may be
// repeated, also by two nodes at once.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <tuple>

#include "mqtt/broker/publishing/due_messages.h"
#include "mqtt/broker/publishing/queue_appends.h"
#include "mqtt/broker/queues/queue_calls.h"

namespace skald::broker {

class QueueIntents {
 public:
  QueueIntents(LoopState& loop, QueueCalls& calls, QueueAppends& appends, DueMessages& due)
      : loop_(loop), calls_(calls), appends_(appends), due_(due) {}

  void reroute(RangeId range, const queue::Reroute& reroute);
  void resign(RangeId range, const inbox::RemoveRoutes& ended);
  /// Moves messages from a queue to an inbox or another queue. If the target is full or missing,
  /// the message stays and is retried later.
  void transfer(const queue::Transfer& transfer);

 private:
  /// Tenant, queue and consumer; for delayed messages also the topic.
  using Key = std::tuple<std::string, std::string, queue::ConsumerId, std::string>;
  /// The state of a Transfer whose calls are in flight.
  struct Work {
    Key key;
    queue::Settle settle;
    std::size_t calls = 1;
  };
  using WorkRef = std::shared_ptr<Work>;

  QueueCalls::Done intent_done(RangeId range, std::uint64_t intent);
  void hand_over(const WorkRef& work, const queue::Transfer& transfer, std::uint64_t claim,
                 mqtt::PublicationView& message);
  void move(const WorkRef& work, const queue::Transfer& transfer, std::uint64_t claim,
            mqtt::PublicationView message);
  void release(const queue::Transfer& transfer);
  void answered(Work& work);

  LoopState& loop_;
  QueueCalls& calls_;
  QueueAppends& appends_;
  DueMessages& due_;
  std::map<Key, WorkRef> under_way_;
  // The claims whose Settle is in flight. The queue may name them again meanwhile.
  std::set<std::pair<Key, std::uint64_t>> settling_;
};

}  // namespace skald::broker
