// Liveness epochs of nodes (kv/liveness/liveness_lease.h), as the dist store of one node sees them.
//
// Every dist store renews the epoch of its node with the store that leads the dist range. That
// store ends the epochs that are not renewed.
//
// A pure value; DistService sends renewals to the leader and brings back the answers, and has every
// range end what is over (EpochEnds).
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
    /// Not renewed in time: have to end in the dist range. Not yet elsewhere: a leader that told an
    /// inbox first and died would leave an epoch that is renewed, and whose sessions are refused.
    std::vector<LivenessEpoch> silent;
    /// Of this node, which is starting: likewise. Its replica has a serve lease again, so other
    /// nodes would wait for the connections of that epoch until all stores here are ready.
    std::optional<LivenessEpoch> earlier;
    /// Have ended in the dist range: have to end in every range of every store.
    std::vector<LivenessEpoch> over;
    /// A command for the dist range: then its state knows the epoch, and the next leader ends it if
    /// its node is never heard again. Its answer is for known().
    std::optional<range::DataRequest> begin;
    /// To the store that leads the dist range; if that is this one, to answer().
    std::optional<liveness::Renewal> renewal;
    /// To the dist stores of these nodes, for take().
    std::vector<NodeId> hear_of_lapsed;
    liveness::Lapsed lapsed;
  };

  /// `dist`: this node's replica of the dist range. `self`: its number is 0 until the node serves.
  Ready tick(const range::Range& dist, LivenessEpoch self, std::uint64_t now_us);
  /// This node's epoch is over, and another one will begin.
  void forget_own();
  void known() { known_ = true; }
  liveness::RenewalAnswer answer(const liveness::Renewal& renewal, const range::Range& dist,
                                 std::uint64_t now_us);
  void take(const liveness::RenewalAnswer& answer);
  void take(const liveness::Lapsed& lapsed, std::uint64_t now_us);
  /// All epochs that have lapsed, for the loops of this node, when they are others than before. To
  /// be asked after every tick() and take().
  std::optional<std::vector<LivenessEpoch>> changed_lapsed(std::uint64_t now_us);
  /// Its replica of the dist range is gone for now.
  void stop_leading() { ledger_.reset(); }

  /// Until then the node may act for its clients.
  std::uint64_t until_us() const { return ended_ ? 0 : holder_.until_us(); }
  /// The other nodes have ended this node's epoch.
  bool ended() const { return ended_; }

 private:
  void lead(const range::Range& dist, std::uint64_t now_us, Ready& ready);
  void find_earlier(const range::Range& dist, NodeId self, Ready& ready);
  void find_lapsed(const range::Range& dist, LivenessEpoch self, std::uint64_t now_us,
                   Ready& ready);

  liveness::LivenessHolder holder_;
  std::optional<liveness::LivenessLedger> ledger_;  // only with the range's leader
  std::map<NodeId, EpochNumber> told_over_;         // by this leader
  EpochNumber told_earlier_;
  std::uint64_t renewed_us_ = 0;
  std::uint64_t told_us_ = 0;
  bool known_ = false;  // the dist range has it in its state
  bool ended_ = false;
  std::vector<LivenessEpoch> lapsed_;
  std::uint64_t lapsed_heard_us_ = 0;       // by the leader: told to the other nodes
  std::vector<LivenessEpoch> lapsed_told_;  // to the loops
};

}  // namespace skald::stores
