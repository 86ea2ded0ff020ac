// Migrates shared subscriptions from older releases, which had no queues. There, each persistent
// member of a group had its own route (dist::OldMember). The member now joins the group's queue,
// and its old route is removed. Clients wait until the migration is done, because their publishes
// would miss these groups.
//
// A part of the loop's broker. The first loop of each node does the work, kAtOnce members at a
// time; each step may be repeated.
#pragma once

#include "mqtt/broker/queues/queue_calls.h"

namespace skald::broker {

class OldMembers {
 public:
  static constexpr std::size_t kAtOnce = 10'000;

  OldMembers(LoopState& loop, QueueCalls& calls) : loop_(loop), calls_(calls) {}

  /// Continues the migration. Call this at startup and on each tick. Returns true while members
  /// remain to be migrated.
  bool convert();

 private:
  void convert(const dist::InboxReceiver& route);

  LoopState& loop_;
  QueueCalls& calls_;
  std::size_t under_way_ = 0;
  bool is_done_ = false;
};

}  // namespace skald::broker
