// The lease that keeps a node's liveness epoch alive (design.md section 4). The node regularly asks
// the leader of the dist range to renew the lease. When these requests stop, the leader ends the
// epoch.
//
// Two pure values, each on its own monotonic clock in microseconds:
//
//   LivenessHolder  every node: asks every kRenewUs, knows until when it may act.
//   LivenessLedger  the leader of the dist range: answers, and knows which epochs may be ended.
//
// An epoch ends only after its node has stopped acting, provided that the clocks' rates differ by
// at most 1 %. The reasons are:
// * A grant lasts kLivenessUs from the leader's last heartbeat round that a quorum acked.
// * The node counts the granted duration from when it *sent* its request.
// * The leader counts from when it *received* the last request, and waits 1 % longer.
// * A new leader counts from its election, because all earlier grants began before that.
//
// A leader whose process was stalled has unread renewals, and may have lost its leadership. So it
// reads the pending renewals first, and ends an epoch only if a quorum has confirmed its leadership
// after the epoch's deadline.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "config/base/ids.h"

namespace skald::liveness {

class LivenessHolder {
 public:
  /// Records a request that is sent now, and returns its number.
  std::uint64_t ask(std::uint64_t now_us);
  /// Handles the answer to a request. A `duration_us` of 0 grants nothing for now.
  void granted(std::uint64_t number, std::uint64_t duration_us);
  /// Call it when the epoch is over. Answers to earlier requests do not count for the next epoch.
  void forget() {
    first_number_ = next_number_;
    until_us_ = 0;
    sent_us_.clear();
  }
  bool has_forgotten(std::uint64_t number) const { return number < first_number_; }
  /// The time until which the node may act for its clients.
  std::uint64_t until_us() const { return until_us_; }

 private:
  std::uint64_t first_number_ = 0;
  std::uint64_t next_number_ = 1;
  std::uint64_t until_us_ = 0;
  /// Send times by request number, for the requests sent within the last kLivenessUs.
  std::map<std::uint64_t, std::uint64_t> sent_us_;
};

class LivenessLedger {
 public:
  /// Call it on becoming leader, with all liveness epochs that the range knows. Each epoch gets a
  /// new deadline, so that its node has time to renew it with this leader.
  void begin(const std::vector<LivenessEpoch>& epochs, std::uint64_t now_us);
  /// Handles a node's request to renew `epoch`. Returns the lease duration to grant, or 0 for none.
  /// `anchor_us` is the leader's lease_anchor(), or nullopt while it has no quorum.
  std::uint64_t renew(LivenessEpoch epoch, std::optional<std::uint64_t> anchor_us,
                      std::uint64_t now_us);
  bool knows(LivenessEpoch epoch) const { return due_us_.contains(epoch); }
  /// Returns the epochs that have expired; they are never renewed again. `anchor_us` is the
  /// leader's lease_anchor(). Call it several times a second.
  std::vector<LivenessEpoch> tick(std::optional<std::uint64_t> anchor_us, std::uint64_t now_us);

 private:
  std::uint64_t ticked_us_ = 0;
  /// The time at which each epoch expires unless it is renewed. ~0 marks an epoch that tick() has
  /// already reported as expired.
  std::map<LivenessEpoch, std::uint64_t> due_us_;
};

}  // namespace skald::liveness
