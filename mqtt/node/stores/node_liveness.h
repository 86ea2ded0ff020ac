// Liveness epochs of nodes (kv/liveness/liveness_lease.h), as the dist store of one node sees them.
//
// Each node regularly asks the leader of the dist range to renew its epoch. The leader ends any
// epoch that is not renewed in time.
//
// This class does no I/O. DistService sends the renewals to the leader, passes the answers back,
// and tells the ranges when an epoch has ended (EpochEnds).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "config/base/ids.h"
#include "kv/liveness/liveness_lease.h"
#include "kv/liveness/liveness_messages.h"
#include "kv/range/range.h"

namespace skald::stores {

class NodeLiveness {
 public:
  struct Ready {
    /// Liveness epochs that were not renewed in time. They must be ended in the dist range first.
    /// Suppose the leader ended an epoch in an inbox range first, and then died. The next leader
    /// could renew the epoch, while that inbox range would keep refusing the node's sessions.
    std::vector<LivenessEpoch> silent;
    /// This node's liveness epoch from before its restart. End it in the dist range at once,
    /// without waiting for the other stores to be ready. Until then, other nodes see that this node
    /// has a serve lease again, and keep waiting for old connections that no longer exist.
    std::optional<LivenessEpoch> earlier;
    /// Epochs that have ended in the dist range, and must now end in every range of every store.
    std::vector<LivenessEpoch> over;
    /// A command that records this node's epoch in the dist range, so that a later leader can end
    /// the epoch even if the node is never heard from again. Call known() once the command has
    /// succeeded.
    std::optional<range::DataRequest> begin;
    /// Send this to the store that leads the dist range, or pass it to answer() if this store
    /// leads.
    std::optional<liveness::Renewal> renewal;
    /// Send `lapsed` to the dist stores of these nodes, which pass it to take().
    std::vector<NodeId> hear_of_lapsed;
    liveness::Lapsed lapsed;
  };

  /// `dist` is this node's replica of the dist range. `self` is this node's liveness epoch, whose
  /// number is 0 until the node starts serving.
  Ready tick(const range::Range& dist, LivenessEpoch self, std::uint64_t now_us);
  /// Call this when this node's epoch has ended, to prepare for the next one.
  void forget_own();
  void known() { known_ = true; }
  liveness::RenewalAnswer answer(const liveness::Renewal& renewal, const range::Range& dist,
                                 std::uint64_t now_us);
  /// True if this node leads, and `epoch` has yet to get its first lease.
  bool is_new(LivenessEpoch epoch) const { return ledger_ && !ledger_->knows(epoch); }
  void take(const liveness::RenewalAnswer& answer);
  void take(const liveness::Lapsed& lapsed, std::uint64_t now_us);
  /// Returns the epochs of all nodes without a serve lease, or nullopt if that list is unchanged
  /// since the last call. Call this after tick() and take(Lapsed), and pass the result to the
  /// loops.
  std::optional<std::vector<LivenessEpoch>> changed_lapsed(std::uint64_t now_us);
  /// Call when the dist store has failed. Stops tracking the renewals of liveness epochs.
  void stop_leading() { ledger_.reset(); }

  /// The time until which the node may act for its clients.
  std::uint64_t until_us() const { return ended_ ? 0 : holder_.until_us(); }
  /// True if the other nodes have ended this node's epoch.
  bool ended() const { return ended_; }

 private:
  void lead(const range::Range& dist, std::uint64_t now_us, Ready& ready);
  void find_earlier(const range::Range& dist, NodeId self, Ready& ready);
  void find_lapsed(const range::Range& dist, LivenessEpoch self, std::uint64_t now_us,
                   Ready& ready);

  liveness::LivenessHolder holder_;
  std::optional<liveness::LivenessLedger> ledger_;  // only on the range's leader
  // For each node, the last ended epoch that this leader has reported in Ready::over.
  std::map<NodeId, EpochNumber> told_over_;
  EpochNumber told_earlier_;
  std::uint64_t renewed_us_ = 0;
  std::uint64_t told_us_ = 0;
  bool known_ = false;  // the dist range has recorded this node's epoch
  bool ended_ = false;
  std::vector<LivenessEpoch> lapsed_;
  // Time at which lapsed_ was last received (on the leader: last sent).
  std::uint64_t lapsed_heard_us_ = 0;
  std::vector<LivenessEpoch> lapsed_told_;  // as last reported to the loops
};

}  // namespace skald::stores
