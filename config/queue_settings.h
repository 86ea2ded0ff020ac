// The settings of a queue, as a file or command gives them and as its range stores them.
//
// A new setting is a field here, a row in config/named_keys.cc, and a field of admin::QueueInfo.
#pragma once

#include <cstdint>
#include <string>

namespace skald::config {

/// The way in which a full queue handles a new message.
enum class WhenFull : std::uint8_t { refuse, drop_newest, drop_oldest };
constexpr WhenFull highest(WhenFull /*any*/) { return WhenFull::drop_oldest; }

struct QueueSettings {
  bool ordered = false;
  std::uint64_t max_bytes = std::uint64_t{1} << 30;
  std::uint32_t max_age_s = 0;  ///< 0: no limit
  WhenFull when_full = WhenFull::refuse;
  std::uint32_t max_deliveries = 0;  ///< 0: no limit
  /// The name of the declared queue that gets a message after max_deliveries tries. If empty, the
  /// message is dropped.
  std::string dead_letters{};
  /// The pause after a message's first charged try. It doubles with each further one. 0: none.
  std::uint32_t retry_delay_s = 1;
  /// The time for which a claim may be its consumer's oldest before the loop closes the connection.
  /// 0: no limit.
  std::uint32_t ack_timeout_s = 300;
  std::uint32_t prefetch = 0;  ///< the most open claims of one consumer; 0: its window

  bool operator==(const QueueSettings&) const = default;
  void fields(auto& f) {
    f(ordered, max_bytes, max_age_s, when_full, max_deliveries, dead_letters);
    if (f.since(2)) f(retry_delay_s, ack_timeout_s, prefetch);
  }
};

}  // namespace skald::config
