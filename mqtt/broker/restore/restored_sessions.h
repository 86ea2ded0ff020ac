// Turns the sessions of a backup into those of a new cluster.
//
// The old cluster's connections are gone, so their sessions are detached and their wills are
// published. A backup has no routes. They are rebuilt from the subscriptions, so routes and
// subscriptions agree no matter when each range was copied.
//
// The packet ids of unfinished QoS 2 publishes are dropped. Their clients may have completed the
// handshake after the backup, so a new message under the same id would be discarded as a duplicate.
// The price is that a publish that really was unfinished may reach its receivers twice.
//
// A pure value, one for each range. Sessions must arrive in key order.
#pragma once

#include <cstdint>
#include <string>

#include "config/base/result.h"
#include "kv/range/state_machine.h"
#include "mqtt/broker/restore/restored_queues.h"
#include "mqtt/state/inbox/types.h"

namespace skald::broker {

class RestoredSessions {
 public:
  using Out = RestoredRecords;

  /// `stamp_us` is the start time of the new cluster, which must be later than every stamp in the
  /// backup. Queue records and shared subscriptions are passed on to `queues`.
  RestoredSessions(std::uint64_t stamp_us, RestoredQueues& queues)
      : stamp_us_(stamp_us), queues_(queues) {}

  /// Takes the next record of the range. Fails if the record cannot be decoded.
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
