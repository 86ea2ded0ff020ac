// Serve leases decide which replicas may match topics against their subscription routes, and when a
// change of routes may be acknowledged (design.md section 4).
//
// There are two classes. Neither does I/O; the caller passes its monotonic time in microseconds.
//
// * LeaseHolder, on every replica, reports up to which log index its state is visible to matching
//   ("published"), and keeps the lease that it was granted.
// * LeaseGranter, on the leader, grants leases and knows when a command is visible on all lease
//   holders. It lives for one leadership.
//
// Why this is safe:
//  - A grant ends `lease` after the send time of the leader's last heartbeat round that a quorum
//    acked (raft::Raft::lease_anchor). Any later leader is elected after that send time, and
//    assumes for `lease` x 1.01 from its election that all replicas hold grants.
//  - A grant is a duration that begins when the replica *sent* its report, so no two clocks are
//    compared. A margin of 1 % on either side covers clock drift.
//  - A replica gets no grant until it has published every result that was already answered.
//  - No reply leaves before all replicas with a grant have published its result, or their grants
//    have run out.
//
// Under steady load, a replica behind a slow link would never get a lease: by the time its report
// arrives, the leader has answered newer commands. So the leader briefly holds replies back for a
// replica that lags only slightly. That replica's next report is then up to date, and it gets a
// lease.
//
// A new leader normally holds all replies back until the leases of earlier leaders have expired.
// But if it knows which replicas may hold such a lease, it can reply as soon as all of them see the
// result. So a leadership transfer does not delay replies.
#pragma once

#include <algorithm>
#include <cstdint>
#include <flat_map>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "config/base/ids.h"
#include "kv/raft/types.h"
#include "kv/timing.h"

namespace skald::range {

class LeaseHolder {
 public:
  struct Report {
    /// The report's sequence number. It increases even across process restarts.
    std::uint64_t number = 0;
    raft::Index visible = 0;
  };

  /// Records that topic matching now sees all log entries up to `index`. Only reset() lowers this
  /// index.
  void published(raft::Index index);
  /// Stops serving. Call it when a snapshot was installed or the machine is being rebuilt.
  void reset();
  /// Gives up the current lease. Unlike reset(), this keeps the visible index.
  void revoke();
  /// Gives up the lease for good when the process ends, so that no reply has to wait for this
  /// replica.
  void surrender();
  /// Makes a report, to be sent to the leader now.
  Report report(std::uint64_t now_us);
  /// Handles the leader's answer to a report.
  void granted(std::uint64_t number, std::uint64_t duration_us);
  /// True while the lease is valid. Check it after reading a publish from the socket, and before
  /// matching its topic.
  bool may_serve(std::uint64_t now_us) const { return now_us < until_us_; }
  std::uint64_t until_us() const { return until_us_; }
  raft::Index visible() const { return visible_; }

 private:
  raft::Index visible_ = 0;
  std::uint64_t until_us_ = 0;
  std::uint64_t next_number_ = 1;
  bool surrendered_ = false;
  /// The send time of each report, keyed by report number. Covers one lease period.
  std::flat_map<std::uint64_t, std::uint64_t> sent_;
};

class LeaseGranter {
 public:
  /// Replicas get a lease only once they have reached log index `floor`. It must be at least the
  /// index of this leader's no-op, because earlier leaders may have answered any command before
  /// that.
  /// `elected_us` is the time of the election, or later. Pass nullopt if no other process can ever
  /// have held a lease.
  LeaseGranter(std::optional<std::uint64_t> elected_us, raft::Index floor,
               std::uint64_t lease_us = timing::kServeLeaseUs)
      : lease_us_(lease_us),
        all_until_us_(elected_us ? *elected_us + lease_us + lease_us / 100 + 1 : 0),
        replied_(floor),
        replied_lately_(floor),
        replied_before_(floor) {}

  /// Declares that only these replicas can hold a grant of an earlier leader.
  void only_these_hold(std::vector<ReplicaId> holders) { holders_ = std::move(holders); }
  /// Records the last log index that is visible on a replica, without granting a lease. Call it as
  /// soon as the report arrives, because replies may be waiting for it.
  void note(ReplicaId replica, const LeaseHolder::Report& report);
  /// Like note(), for the leader's own replica, which needs no report.
  void note_own(ReplicaId replica, raft::Index visible);
  /// Handles a lease request. Returns the length of the lease to grant, or 0 to refuse. A report
  /// that arrives out of order is refused, because the replica may have been reset since.
  /// `anchor_us` is the leader's Raft::lease_anchor(). Read `now_us` after the report has arrived;
  /// otherwise the lease would last too long.
  std::uint64_t on_report(ReplicaId replica, const LeaseHolder::Report& report,
                          std::optional<std::uint64_t> anchor_us, std::uint64_t now_us);
  /// True if the reply to the command at `index` may be sent. Once this has returned true, only
  /// replicas that have reached `index` get leases.
  bool may_reply(raft::Index index, std::uint64_t now_us);

  /// True if the replica may hold a grant, of this leader or of an earlier one.
  bool may_serve(ReplicaId replica, std::uint64_t now_us) const;

  /// The time that a reply waits for a lagging replica before the leader stops renewing that
  /// replica's lease.
  std::uint64_t timeout_us() const { return lease_us_ / 2; }
  /// From now on, grants leases only to replicas that have reached `index`.
  void raise(raft::Index index) { replied_ = std::max(replied_, index); }
  raft::Index replied() const { return replied_; }

 private:
  struct Grant {
    std::uint64_t number = 0;
    raft::Index visible = 0;
    /// The replica's lease has certainly expired after this time, by the leader's clock.
    std::uint64_t until_us = 0;
  };

  bool all_have(raft::Index index) const;
  void await(ReplicaId replica, const LeaseHolder::Report& report, std::uint64_t now_us);

  const std::uint64_t lease_us_;
  const std::uint64_t all_until_us_;
  /// The replicas that may still hold a lease from an earlier leader. Empty if they are not known.
  std::vector<ReplicaId> holders_;
  raft::Index replied_;
  /// The latest sample of `replied_`. await() takes one at most every timeout_us() / 2.
  raft::Index replied_lately_;
  raft::Index replied_before_;  ///< an earlier value of replied_, at least timeout_us() / 2 old
  std::uint64_t turned_us_ = 0;
  /// The replicas that replies must wait for: those that hold a lease, and those that await()
  /// treats as if they did. on_report() erases expired entries.
  std::map<ReplicaId, Grant> grants_;
};

}  // namespace skald::range
