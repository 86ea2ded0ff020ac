// Limits of tenants on retained messages, and on the fan-out into sessions and queues.
//
// A part of the loop's broker. The limits on retained messages are enforced by the retain range
// itself. For the totals of queued bytes, see StorageAccounts.
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "config/options.h"
#include "mqtt/broker/loop/loop_state.h"
#include "mqtt/protocol/publication.h"
#include "mqtt/state/retain/types.h"

namespace skald::broker {

class StoredLimits {
 public:
  explicit StoredLimits(const LoopState& loop) : loop_(loop) {}

  /// Reads the tenants' limits from the options. Call it at startup and after a reload.
  void set(const config::Options& options);
  /// True if no tenant has such a limit.
  bool empty() const { return tenants_.empty(); }

  /// The limits of the tenants that appear in this command for the retain range.
  std::vector<retain::Store::Limit> retain_limits(const retain::Store& store) const;
  /// Explains why the retain range has refused the message.
  RefusalRef retain_refusal(const mqtt::PublicationView& message) const;

  /// How many of `targets` persistent sessions the limits of fan-out allow. The others lose the
  /// message. `earlier` is the number of sessions that earlier inserts of it have addressed. If
  /// that is none, it sets `over`.
  std::size_t spend_on_sessions(const mqtt::Publication& publication, std::size_t targets,
                                std::size_t earlier, RefusalRef& over);
  /// Null if the limits of fan-out allow a copy for one more queue. `earlier` is the number of
  /// queues that already get this message.
  RefusalRef spend_on_queue(std::string_view tenant, std::uint64_t bytes, std::size_t earlier);

 private:
  /// The limits of one tenant. A value of 0 means unlimited, except in `fan_out` and
  /// `fan_out_bytes`, which always apply.
  struct Limits {
    std::uint64_t retained_topics = 0;
    std::uint64_t retained_bytes = 0;
    // Limits on the fan-out into persistent sessions' queues: for one message, and per second.
    std::uint64_t fan_out = 0;
    std::uint64_t fan_out_bytes = 0;
    std::uint64_t fan_out_rate = 0;
    std::uint64_t transient_rate = 0;  // this class applies it only to queues

    bool operator==(const Limits&) const = default;
  };

  const LoopState& loop_;
  std::map<std::string, Limits, std::less<>> tenants_;
};

}  // namespace skald::broker
