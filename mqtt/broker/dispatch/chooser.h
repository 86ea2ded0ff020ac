// Chooses which connected member of a shared group gets a message of QoS 0 (MQTT 5.0 section
// 4.8.2). All other messages go through the group's queue (mqtt/state/queue/types.h).
//
// One per loop. Members take turns. A member that is not ready is skipped, unless no member is
// ready.
//
// Each group's round-robin position is stored under a hash of the group's name, so a message costs
// no allocation. Groups with equal hashes share a position, which is harmless. At most 2 x
// `groups_max` positions are kept; age() forgets those not used recently. A forgotten group starts
// again at a random member.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <unordered_map>

#include "config/base/random.h"
#include "mqtt/protocol/publication.h"

namespace skald::dispatch {

/// A hash that identifies a group and is the same on all nodes. `queue` is the id of the group's
/// queue (mqtt/state/queue/names.h).
inline std::uint64_t group_hash(std::string_view tenant, std::string_view queue) {
  return mqtt::persistent_epoch(tenant, queue).node.value;
}

class Chooser {
 public:
  explicit Chooser(std::uint64_t seed, std::size_t groups_max = 10'000)
      : random_(seed), groups_max_(groups_max) {}

  /// Picks one of `size` members (at least 1) round-robin, skipping those for which is_ready(index)
  /// is false, and returns its index. If `fixed` is set, the search starts there, and the group's
  /// round-robin position stays unchanged.
  template <class F>
  std::size_t choose(std::uint64_t group, std::size_t size, F&& is_ready,
                     std::optional<std::uint64_t> fixed = {}) {
    std::uint64_t& turn = fixed ? *fixed : turn_of(group);
    std::size_t i = turn % size;
    for (std::size_t left = size; left > 0 && !is_ready(i); --left) i = i + 1 == size ? 0 : i + 1;
    turn = i + 1;
    return i;
  }

  /// Forgets the round-robin positions of groups that were not used since the last call. Runs
  /// automatically when `groups_max` groups have been used and another one appears.
  void age();

  std::size_t groups() const { return recent_.size() + older_.size(); }

 private:
  using Turns = std::unordered_map<std::uint64_t, std::uint64_t>;

  std::uint64_t& turn_of(std::uint64_t key);

  Random random_;
  std::size_t groups_max_;
  Turns recent_;  // positions of the groups used since the last age()
  Turns older_;   // positions of the groups last used in the period before that
};

}  // namespace skald::dispatch
