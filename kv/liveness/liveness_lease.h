// How long the liveness epoch of a node holds (design.md section 4): renewed with every answer of
// the dist range's leader, ended by it when the renewals stop.
//
// Two pure values, each on its own monotonic clock in microseconds:
//
//   LivenessHolder  every node: asks every kRenewUs, knows until when it may act.
//   LivenessLedger  the leader of the dist range: answers, and knows which epochs may be ended.
//
// Why it holds. An answer gives kLivenessUs from the leader's last heartbeat round that a quorum
// acked, and the holder counts it from when it *sent* the request. The ledger waits 1 % longer from
// when it received the last request, and after an election from the election: whatever an earlier
// leader gave began before that. So an epoch is ended only when its node has stopped acting, as
// long as no clock's rate is off by more than 1 %.
//
// A leader whose process stood still has read no renewals meanwhile, and may not lead any more. So
// it first reads what waits for it, and it ends an epoch only if a quorum has confirmed its
// leadership after the epoch was due.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "config/base/ids.h"

namespace skald::liveness {

class LivenessHolder {
 public:
  /// The number of a request that is sent now.
  std::uint64_t ask(std::uint64_t now_us);
  /// The answer to a request. `duration_us` 0: not now.
  void granted(std::uint64_t number, std::uint64_t duration_us);
  /// Its epoch is over. Answers to the requests so far say nothing of the next one.
  void forget() {
    first_number_ = next_number_;
    until_us_ = 0;
    sent_us_.clear();
  }
  bool has_forgotten(std::uint64_t number) const { return number < first_number_; }
  /// Until then the node may act for its clients.
  std::uint64_t until_us() const { return until_us_; }

 private:
  std::uint64_t first_number_ = 0;
  std::uint64_t next_number_ = 1;
  std::uint64_t until_us_ = 0;
  std::map<std::uint64_t, std::uint64_t> sent_us_;  ///< of the last kLivenessUs
};

class LivenessLedger {
 public:
  /// A leadership has begun. `epochs`: all that the range knows of; none can be ended before they
  /// had time to ask this leader.
  void begin(const std::vector<LivenessEpoch>& epochs, std::uint64_t now_us);
  /// The duration to answer. `anchor_us`: the leader's lease_anchor(); none: it has no quorum now.
  std::uint64_t renew(LivenessEpoch epoch, std::optional<std::uint64_t> anchor_us,
                      std::uint64_t now_us);
  /// Epochs that are over. From now on they are not renewed any more. `anchor_us`: the leader's
  /// lease_anchor(). To be called several times a second.
  std::vector<LivenessEpoch> tick(std::optional<std::uint64_t> anchor_us, std::uint64_t now_us);

 private:
  std::uint64_t ticked_us_ = 0;
  std::map<LivenessEpoch, std::uint64_t> due_us_;  ///< ~0: it was told to be over
};

}  // namespace skald::liveness
