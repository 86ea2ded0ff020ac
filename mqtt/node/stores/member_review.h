// Finds the persistent members of groups whose queue::Membership::is_barred is outdated.
//
// The leader of an inbox range walks over its groups after each change of users or rules, and now
// and then over those with parked messages, because a Join may have crossed a change. A step ends
// after the queue in which it has reached kStepMembers.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "mqtt/node/stores/node.h"
#include "mqtt/state/inbox/types.h"
#include "mqtt/state/queue/machine.h"

namespace skald::stores {

class MemberReview {
 public:
  static constexpr std::size_t kStepMembers = 500;
  static constexpr std::uint64_t kAgainUs = 10'000'000;

  /// True if it needs ticks although its range is idle.
  bool is_busy(const queue::Machine& queues, Node& node) const;
  /// Call it with each tick. Returns the operations to propose.
  std::vector<inbox::Operation> step(const queue::Machine& queues, Node& node);

 private:
  bool are_new(const Node::Users& users) const;

  std::shared_ptr<const auth::Directory> files_;
  std::uint64_t revision_ = 0;
  std::uint64_t began_us_ = 0;
  bool takes_all_ = false;
  std::optional<std::string> after_;  // the prefix of the last queue of this walk
};

}  // namespace skald::stores
