// The values of $SYS/broker/..., under Mosquitto's names. A tenant sees only its own stats;
// operators see those of the whole node.
//
// Pure. As in Mosquitto, load averages are per-minute rates, exponentially averaged over 1, 5 and
// 15 minutes.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "mqtt/broker/subscriptions/sys_topic.h"
#include "mqtt/operations/admin/stats.h"

namespace skald::admin {

/// Pairs of a $SYS topic and its value, in a fixed order.
using SysValues = std::vector<std::pair<std::string, std::string>>;

/// Values that exist only for a whole node.
struct SysNode {
  std::uint64_t sockets = 0;
  std::uint64_t sockets_total = 0;
  std::uint64_t memory_bytes = 0;
  std::uint64_t memory_bytes_max = 0;
};

class SysTopics {
 public:
  /// Takes new figures. At the end of a reporting interval, pass its length as
  /// `passed_ms` to update the load averages; otherwise pass 0. `node` is null for the values of a
  /// single tenant.
  void take(const TenantSummary& tenant, const SysNode* node, std::uint64_t uptime_s,
            std::uint64_t passed_ms);
  SysValues values() const;

 private:
  struct Load {
    std::uint64_t count = 0;  // the counter's value at the end of the last interval
    double minutes[3] = {};   // averages over 1, 5 and 15 minutes
  };
  enum Loads {
    kReceived,
    kSent,
    kPublishReceived,
    kPublishSent,
    kPublishDropped,
    kBytesReceived,
    kBytesSent,
    kConnections,
    kSockets,
    kLoads
  };

  void add_loads(const TenantSummary& tenant, const SysNode* node, std::uint64_t passed_ms);

  std::vector<std::pair<const char*, std::uint64_t>> numbers_;
  std::uint64_t uptime_s_ = 0;
  bool is_of_node_ = false;
  Load loads_[kLoads];
  std::uint64_t most_clients_ = 0;
};

}  // namespace skald::admin
