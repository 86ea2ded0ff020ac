// Limits of tenants on stored data: retained messages, and space in the queues of their persistent
// sessions and shared groups.
//
// A part of the loop's broker. The limits on retained messages are enforced by the retain range
// itself. For queues, this class reserves space in TenantUsage while an insert is in flight, so
// that concurrent inserts cannot exceed the limit.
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
#include "mqtt/broker/loop_state.h"
#include "mqtt/publication.h"
#include "mqtt/retain/types.h"

namespace skald::broker {

class StoredLimits {
 public:
  explicit StoredLimits(const LoopState& loop) : loop_(loop) {}

  /// Reads the tenants' limits from the options. Call it at startup and after a reload.
  void set(const config::Options& options);
  /// True if no tenant has a limit on stored data.
  bool empty() const { return tenants_.empty(); }

  /// The limits of the tenants that appear in this command for the retain range.
  std::vector<retain::Store::Limit> retain_limits(const retain::Store& store) const;
  /// Reserves queue space for the publication in up to `targets` persistent sessions, and returns
  /// how many fit within the tenant's limits. The remaining sessions lose the message.
  /// * `earlier`: the number of sessions that earlier inserts of this publication have addressed.
  /// * `token`: pass it to release() to end the reservation; 0 if no answer is awaited.
  std::size_t room_in_inboxes(const mqtt::Publication& publication, std::size_t targets,
                              std::size_t earlier, std::uint64_t token);
  /// Reserves `bytes` in the tenant's sessions. Returns false if there is no room.
  bool reserve(std::string_view tenant, std::uint64_t bytes, std::uint64_t token);
  void release(std::uint64_t token);
  /// True if the tenant's totals have space for a message in so many sessions and queues. Otherwise
  /// it counts a refusal.
  bool has_space(std::string_view tenant, std::uint64_t bytes, std::size_t sessions,
                 std::size_t queues);

  /// True if the limits of fan-out allow a copy for one more queue. `earlier` is the number of
  /// queues that already get this message.
  bool spend_fan_out(std::string_view tenant, std::uint64_t bytes, std::size_t earlier);
  /// Reserves room for a message of `bytes` in a queue. Returns the bytes that stay reserved until
  /// release_in_queues(), or nullopt if there is no room.
  std::optional<std::uint64_t> room_in_queue(std::string_view tenant, std::uint64_t bytes);
  void release_in_queues(std::string_view tenant, std::uint64_t bytes);
  /// Notes that this is the publisher of a sink of type `mqtt`.
  void note_rule(const mqtt::Publisher& publisher) { rules_.insert(publisher.epoch); }

 private:
  /// The limits of one tenant. A value of 0 means unlimited, except in `fan_out` and
  /// `fan_out_bytes`, which always apply.
  struct Limits {
    std::uint64_t retained_topics = 0;
    std::uint64_t retained_bytes = 0;
    std::uint64_t queued_bytes = 0;
    // Limits on the fan-out into persistent sessions' queues: for one message, and per second.
    std::uint64_t fan_out = 0;
    std::uint64_t fan_out_bytes = 0;
    std::uint64_t fan_out_rate = 0;
    // Limits that this class applies only to the queues of shared groups: their total size, and the
    // tenant's transient fan-out in bytes per second.
    std::uint64_t group_bytes = 0;
    std::uint64_t transient_rate = 0;

    bool operator==(const Limits&) const = default;
  };
  struct Reserved {
    std::string tenant;
    std::uint64_t bytes = 0;
  };

  const LoopState& loop_;
  std::map<std::string, Limits, std::less<>> tenants_;
  // The queue space reserved for each insert in flight, keyed by the insert's token.
  absl::flat_hash_map<std::uint64_t, Reserved> reserved_;
  std::set<LivenessEpoch> rules_;  // one for each rule that has ever run here
};

}  // namespace skald::broker
