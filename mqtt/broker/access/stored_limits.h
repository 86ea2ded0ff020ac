// Limits of tenants on stored data: retained messages, and space in the queues of their persistent
// sessions and shared groups.
//
// A part of the loop's broker. The retain range holds a tenant to its limits by itself; space in
// queues is reserved here from an insert until its answer, so that nobody slips past (TenantUsage).
#pragma once

#include <absl/container/flat_hash_map.h>

#include <cstdint>
#include <map>
#include <optional>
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

  /// At the start and after a reload.
  void set(const config::Options& options);
  /// No tenant has any.
  bool empty() const { return tenants_.empty(); }

  /// Those of the tenants in a command of retained messages.
  std::vector<retain::Store::Limit> retain_limits(const retain::Store& store) const;
  /// How many of its `targets` may queue a publication; to the others it is lost, as with a full
  /// queue. Their space is reserved until release(token); 0: nobody hears of the answer.
  /// `earlier`: the targets of earlier slices of the same publication.
  std::size_t room_in_inboxes(const mqtt::Publication& publication, std::size_t targets,
                              std::size_t earlier, std::uint64_t token);
  void release(std::uint64_t token);

  /// Whether a message of `bytes` may go into one more queue of a group, after `earlier` ones.
  /// Absent: no. Otherwise the bytes that are reserved until release_in_queues().
  std::optional<std::uint64_t> room_in_queue(std::string_view tenant, std::uint64_t bytes,
                                             std::size_t earlier);
  void release_in_queues(std::string_view tenant, std::uint64_t bytes);

 private:
  /// 0: no limit.
  struct Limits {
    std::uint64_t retained_topics = 0;
    std::uint64_t retained_bytes = 0;
    std::uint64_t queued_bytes = 0;
    // Of one message into persistent sessions' queues, and of all in a second.
    std::uint64_t fan_out = 0;
    std::uint64_t fan_out_bytes = 0;
    std::uint64_t fan_out_rate = 0;
    // For shared groups only.
    std::uint64_t group_bytes = 0;
    std::uint64_t transient_rate = 0;

    bool operator==(const Limits&) const = default;
  };
  struct Reserved {
    std::string tenant;
    std::uint64_t bytes = 0;
  };

  bool reserve(std::string_view tenant, std::uint64_t bytes, std::uint64_t token);

  const LoopState& loop_;
  std::map<std::string, Limits, std::less<>> tenants_;
  absl::flat_hash_map<std::uint64_t, Reserved> reserved_;  // by the token of an insert
};

}  // namespace skald::broker
