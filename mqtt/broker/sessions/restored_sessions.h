// Turns the sessions of a backup into those of a new cluster.
//
// Nothing of the old cluster goes on: its liveness epochs have ended, so sessions that were
// connected are detached, and their wills are published. The routes are not in a backup. They are
// made from the subscriptions here, so that the two never disagree, whenever each range was copied.
//
// The packet ids of unfinished QoS 2 publishes are forgotten. Their clients have gone on since, and
// would lose the next message that they publish under the same id. A publish that was unfinished
// may reach its receivers twice.
//
// A pure value, one for each range: sessions come in the order of their keys.
#pragma once

#include <cstdint>
#include <string>

#include "config/base/result.h"
#include "kv/range/state_machine.h"
#include "mqtt/broker/queues/restored_queues.h"
#include "mqtt/inbox/types.h"

namespace skald::broker {

class RestoredSessions {
 public:
  using Out = RestoredRecords;

  /// `stamp_us`: the beginning of the new cluster, later than all that is in the backup.
  /// `queues` gets the records of queues, and the shared subscriptions.
  RestoredSessions(std::uint64_t stamp_us, RestoredQueues& queues)
      : stamp_us_(stamp_us), queues_(queues) {}

  /// Takes the next record of the range. An Error: it cannot be understood.
  Status take(const range::Record& record, Out& out);
  std::uint64_t persistent() const { return persistent_; }

 private:
  Status take_session(const range::Record& record, std::uint64_t hash, Out& out);
  Status take_subscription(std::string_view filter, std::string_view value, Out& out) const;

  const std::uint64_t stamp_us_;
  RestoredQueues& queues_;
  std::uint64_t persistent_ = 0;
  // The session that the next records belong to.
  std::string prefix_;
  inbox::Name name_;
  std::string user_;
};

}  // namespace skald::broker
