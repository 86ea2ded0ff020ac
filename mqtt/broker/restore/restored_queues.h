// Turns the queues of a backup into those of a new cluster.
//
// A backup copies each range at a different moment, so a queue and its members' sessions may
// disagree. Members are therefore rebuilt from the subscriptions, and routes from the queues.
// A queue that began after its range was copied is created from its members. A group that is left
// without members ends with the first Tick. All consumers count as disconnected.
//
// A pure value, one for the whole backup. It keeps the headers and members of all queues in memory.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "config/base/release.h"
#include "config/base/result.h"
#include "mqtt/broker/restore/restored_streams.h"
#include "mqtt/state/inbox/keys.h"
#include "mqtt/state/queue/records.h"

namespace skald::broker {

class RestoredQueues {
 public:
  /// The level at which restored records are written: the highest of the backup's ranges.
  std::uint32_t level = kOldestLevel;
  /// finish() includes their records.
  RestoredStreams streams;

  /// The settings in the restoring node's file replace those of the backup, so that nothing
  /// expires by old limits.
  void obey(const config::Options& file);
  /// Restores one record of a queue. Fails if the record cannot be decoded.
  /// Requires: `key` is the parsed key of `record`, and belongs to a queue.
  Status take(const inbox::ParsedKey& key, const range::Record& record, RestoredRecords& out);
  /// Makes the session a member of the queue for `filter`.
  /// Requires: `filter` is a valid shared filter.
  void subscribed(const inbox::Name& session, std::string_view filter,
                  inbox::Incarnation incarnation);
  /// Call after the last record. Returns the headers, members and routes for all ranges.
  /// `stamp_us`: the start time of the new cluster.
  RestoredRecords finish(std::uint64_t stamp_us, std::uint64_t clock_us) const;

 private:
  struct Found {
    queue::Header header;
    std::vector<queue::Member> members;
    std::map<std::string, queue::Membership> before;  // for their users and topics
  };

  std::map<std::pair<std::string, std::string>, config::QueueOptions> tables_;
  std::map<std::string, Found> queues_;  // by the queue's key prefix in the inbox store
};

}  // namespace skald::broker
