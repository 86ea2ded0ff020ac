// Turns the queues of a backup into those of a new cluster.
//
// A queue and the sessions of its members lie in different ranges, which were copied at different
// moments. So members are made anew from the subscriptions, and routes from the queues. A group
// without a queue gets one: a backup from before there were queues has none at all. A group that is
// left without members ends with the first Tick. Consumers have lost their connections.
//
// A pure value, one for the whole backup. It keeps the headers and members of all queues in memory.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "config/base/result.h"
#include "mqtt/inbox/keys.h"
#include "mqtt/queue/records.h"

namespace skald::broker {

/// Records of the new cluster.
struct RestoredRecords {
  std::vector<range::Write> inbox;
  std::vector<range::Write> dist;
};

class RestoredQueues {
 public:
  /// Requires: `key` is that of `record`, and of a queue. An Error: it cannot be understood.
  Status take(const inbox::ParsedKey& key, const range::Record& record, RestoredRecords& out);
  /// Requires: `filter` is a valid shared one.
  void subscribed(const inbox::Name& session, std::string_view filter,
                  inbox::Incarnation incarnation);
  /// After the last record: headers, members and routes, of all ranges. `stamp_us`: the beginning
  /// of the new cluster.
  RestoredRecords finish(std::uint64_t stamp_us) const;

 private:
  struct Found {
    queue::Header header;
    std::vector<queue::Member> members;
  };

  std::map<std::string, Found> queues_;  // by prefix
};

}  // namespace skald::broker
