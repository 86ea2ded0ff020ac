// All timeouts of the cluster, and static_asserts that check the relations between them (design.md
// section 4).
//
// The suffix of a name is its unit. A tick is a Raft tick of kTickMs. This file includes nothing of
// Skald, so gossip/ may use it, too. Deadlines that a client sees are in docs/reference/waits.md.
//
// The setting `cluster.time_scale` stretches all of these times by the same factor. The actors do
// this by slowing down the clock and the ticks that they pass on (actors/process/clock.h).
#pragma once

#include <cstdint>

namespace skald::timing {

// -- Raft and ranges. The fields of raft::Options and range::RangeOptions explain their defaults.

inline constexpr std::uint64_t kTickMs = 50;
inline constexpr std::uint32_t kHeartbeatTicks = 2;
inline constexpr std::uint32_t kElectionTicks = 10;
inline constexpr std::uint32_t kDisconnectTicks = 3;
inline constexpr std::uint32_t kDiskStallTicks = 20;
inline constexpr std::uint32_t kSnapshotTicks = 200;
inline constexpr std::uint32_t kCatchUpTicks = 1200;
inline constexpr std::uint32_t kTrialTicks = 60;
inline constexpr std::uint32_t kAskMembershipTicks = 40;
/// A new replica postpones incoming snapshots for up to this long if its parent range is about to
/// split on this store. The split would provide the same data without a transfer.
inline constexpr std::uint64_t kAwaitSplitTicks = 100;
/// Without an ack, a snapshot's sender resends its chunks after kSnapshotRetryUs, and gives up
/// after kSnapshotGiveUpUs.
inline constexpr std::uint64_t kSnapshotRetryUs = 1'000'000;
inline constexpr std::uint64_t kSnapshotGiveUpUs = 30'000'000;
/// The window of chunks grows while their acks take less than this.
inline constexpr std::uint64_t kSnapshotQueueUs = 500'000;
/// The receiver drops a snapshot after this long without a chunk.
inline constexpr std::uint64_t kSnapshotIdleUs = 20'000'000;
/// A store that had no room for a snapshot refuses those of that range for this long.
inline constexpr std::uint64_t kSnapshotNoRoomUs = 5'000'000;
/// A snapshot that is announced as too large is tried this often all the same, because that size
/// includes the sender's garbage.
inline constexpr std::uint64_t kSnapshotTrialUs = 60'000'000;
/// A leader keeps old log entries for a follower only if it has heard from that follower within
/// this time.
inline constexpr std::uint32_t kHoldLogTicks = 400;
/// Old log entries that no follower has used for this long are kept only if a snapshot is larger.
inline constexpr std::uint32_t kUnusedLogTicks = 100;
/// Log that may hold erased data is not kept for a follower that has been silent for this long.
inline constexpr std::uint64_t kErasedLogTicks = 3000 / kTickMs;
/// A disk counts as slow once it has synced far more slowly than the other replicas' disks for this
/// long (kv/range/slow_disk.h). It counts as normal again after kForgetSlowDiskTicks without a slow
/// write.
inline constexpr std::uint32_t kSlowDiskTicks = 100;
inline constexpr std::uint32_t kForgetSlowDiskTicks = 1200;

// -- Serve leases (kv/range/serve_lease.h) and liveness epochs (kv/liveness/liveness_lease.h)

inline constexpr std::uint64_t kServeLeaseUs = 1'000'000;
inline constexpr std::uint32_t kLeaseReportTicks = 4;
/// An idle store normally batches its lease requests. It sends them at once if its serve lease
/// expires within this time.
inline constexpr std::uint64_t kLeaseMarginUs = 450'000;
inline constexpr std::uint64_t kLivenessUs = 3'000'000;
inline constexpr std::uint64_t kRenewUs = 200'000;
/// The leader that tracks node liveness assumes that its process was paused if two ticks are
/// further apart than this. It then waits equally long before it ends any node's liveness epoch,
/// because renewals may be waiting unread.
inline constexpr std::uint64_t kLedgerStandstillUs = 500'000;
/// The retry interval of the command that begins or ends an epoch.
inline constexpr std::uint64_t kLivenessRetryUs = 500'000;
/// The leader of the routing (dist) range announces which nodes have no serve lease
/// (liveness::Lapsed). Each announcement is valid for this long, and is repeated before it expires.
inline constexpr std::uint64_t kLapsedUs = 3 * kRenewUs;
/// When a node loses its serve lease, its event loops react in stages:
/// * For the first kHoldFramesMs, they delay frames from other nodes.
/// * After kRefuseClientsMs, they refuse new clients.
/// * After kSendClientsAwayMs, they disconnect all clients.
inline constexpr std::uint64_t kHoldFramesMs = 400;
inline constexpr std::uint64_t kRefuseClientsMs = 700;
inline constexpr std::uint64_t kSendClientsAwayMs = 7000;
/// A stopping node waits up to this long for its clients' commands to commit.
inline constexpr std::uint64_t kAwaitCommitsUs = 5'000'000;

// -- Stores

/// After this many ticks without work, a store enters idle mode.
inline constexpr std::uint32_t kIdleTicks = 20;
/// An idle store ticks every kIdleAloneMs on a standalone node, and every kIdleInClusterMs in a
/// cluster. If the network is idle, too, it ticks every kIdleNetworkMs.
inline constexpr std::uint64_t kIdleAloneMs = 200;
inline constexpr std::uint64_t kIdleInClusterMs = kHeartbeatTicks * kTickMs;
inline constexpr std::uint64_t kIdleNetworkMs = 2 * kIdleInClusterMs;
/// The time budget for one iteration of a store's loop. Work that has not begun by then waits for
/// the next iteration.
inline constexpr std::uint64_t kStoreRoundUs = 10'000;
/// A lazy write of the log (kv/host/lazy_writes.h) waits this long for another one's sync.
inline constexpr std::uint64_t kLazyWriteMs = 900;
inline constexpr std::uint64_t kAnnounceMs = 1000;
/// A router retries a refused request after kRequestRetryUs. An unanswered request times out after
/// kRequestTimeoutUs.
inline constexpr std::uint64_t kRequestRetryUs = 200'000;
inline constexpr std::uint64_t kRequestTimeoutUs = 2'000'000;
/// A bulk deletion tells its operator of its progress after this time.
inline constexpr std::uint64_t kCleanupAnswerUs = 1'000'000;
/// It waits this long for a range, and for the operator to ask for more.
inline constexpr std::uint64_t kCleanupTimeoutUs = 10'000'000;
/// The pause between two searches for sessions whose expiry exceeds their tenant's limit.
inline constexpr std::uint64_t kExpirySearchUs = 60'000'000;
/// Timeouts for a request that a store has forwarded to another node:
/// * kStalledPeerUs applies if that node is completely silent.
/// * kFormerLeaderMs applies if that node's store no longer leads any range.
/// * kPassedOnMs applies in all other cases.
inline constexpr std::uint64_t kStalledPeerUs = 700'000;
inline constexpr std::uint64_t kFormerLeaderMs = 200;
inline constexpr std::uint64_t kPassedOnMs = 10'000;
/// When a connection loses its session, the leader of the inbox range orders the connection closed.
/// It repeats the order after this long without an answer.
inline constexpr std::uint64_t kEvictAgainUs = 1'000'000;
/// If messages assigned to a queue's consumer have not arrived after this time, the consumer
/// requests them again. The delay doubles with each retry, up to the maximum.
inline constexpr std::uint64_t kFetchClaimsAgainMs = 200;
inline constexpr std::uint64_t kFetchClaimsAgainMaxMs = 1600;
/// A read at the end of a stream waits up to this long for more. Waiting reads are checked for
/// their age, and for a change of leader, every kReviewReadsMs.
inline constexpr std::uint64_t kStreamWaitMs = 5000;
inline constexpr std::uint64_t kReviewReadsMs = 200;
/// At shutdown, a store waits up to kHandOverMs for other stores to take over its leaderships, and
/// the node waits up to kAwaitHandOverUs for its stores.
inline constexpr std::uint64_t kHandOverMs = 2000;
inline constexpr std::uint64_t kAwaitHandOverUs = 5'000'000;
/// After that, the store stays for the messages that are still sent to the former leader. It stays
/// longer if a store has no replica of the range, and so learns of the new leader by gossip.
inline constexpr std::uint64_t kStayMs = 200;
inline constexpr std::uint64_t kStayForGossipMs = 1000;
/// A session takes QoS 0 from the former leader of its range for this long after the first message
/// of the new one.
inline constexpr std::uint64_t kLeaderChangeMs = 2000;
/// A store flushes its data after kQuietMs without a command, so that a restart has no log to
/// replay. A busy store flushes at least every kFlushAfterMs.
inline constexpr std::uint64_t kQuietMs = 3000;
inline constexpr std::uint64_t kFlushAfterMs = 10 * 60 * 1000;
/// The pause between attempts to reopen a data store after a failed write.
inline constexpr std::uint64_t kReopenAfterMs = 1000;
/// After the disk has refused a write, the ballast does not grow for this long.
inline constexpr std::uint64_t kBallastRestsUs = 3'000'000;
/// A store warns at most this often that a replica has no room to catch up, or that a read has
/// failed.
inline constexpr std::uint64_t kWarnOfRoomMs = 60'000;

// -- Damage (docs/internals/damage.md)

inline constexpr std::uint64_t kDayMs = 24 * 3'600'000;
inline constexpr std::uint64_t kScrubEveryMs = 7 * kDayMs;
/// A scrub that could not read a file, for another reason than damage, begins again after this
/// time.
inline constexpr std::uint64_t kScrubAgainMs = 10'000;
/// The pause between two slices of an urgent digest, in which the store does its other work.
inline constexpr std::uint64_t kDigestPauseUs = 2000;
/// A scrub that has not led to a permit is too old after this time, which then doubles.
inline constexpr std::uint64_t kFreshScrubUs = 10'000'000;
inline constexpr std::uint64_t kFreshScrubMaxUs = 600'000'000;
/// A node sends its clients to the others while one write of its log takes longer.
inline constexpr std::uint64_t kDiskHangsUs = 5'000'000;

// -- Publishes for other nodes (mqtt/broker/wire/delivery_channel.h)

inline constexpr std::uint64_t kDeliveryRepeatUs = 200'000;
inline constexpr std::uint64_t kDeliveryRepeatMaxUs = 2'000'000;
/// Publishers stop waiting for a node that has been silent for kSilentUs, or that answers but has
/// accepted nothing for kStuckUs.
inline constexpr std::uint64_t kSilentUs = 500'000;
inline constexpr std::uint64_t kStuckUs = 2'000'000;
/// Once a delivery has been under way for kLagUs, acks stop waiting for those of QoS 0. After
/// kShedUs, further ones of QoS 0 are dropped, unless only a little waits.
inline constexpr std::uint64_t kLagUs = 200'000;
inline constexpr std::uint64_t kShedUs = 1'000'000;

// -- Connections between nodes

/// The interval at which non-urgent frames and answers are sent. An idle network skips every other
/// tick.
inline constexpr std::uint64_t kNetworkTickMs = 100;
/// The network ticks this long after the stores do, so that it sends their new heartbeats right
/// away.
inline constexpr std::uint64_t kNetworkBehindMs = 1;
/// A tick that is late by more than this means that the process was paused.
inline constexpr std::uint64_t kNetworkJitterMs = 10;
/// The network is idle after this long without a bulk frame in either direction.
inline constexpr std::uint64_t kNetworkIdleUs = 1'000'000;
/// A connection is pinged after it has been quiet for this long. Only the control connection is
/// used to decide whether a node is silent.
inline constexpr std::uint64_t kPingControlUs = 200'000;
inline constexpr std::uint64_t kPingBulkUs = 2'000'000;
/// A busy control connection is pinged this often, to measure its round trip.
inline constexpr std::uint64_t kMeasureUs = 1'000'000;
/// Two round trips do not count as silence, but at most this time.
inline constexpr std::uint64_t kDistanceMaxUs = 1'000'000;
/// A node is far from this round trip on. A link is crowded while its frames take this long.
inline constexpr std::uint64_t kFarUs = 50'000;
inline constexpr std::uint64_t kCrowdedUs = 1'000'000;
/// Bulk frames may fill the buffers of a link for this long (gossip/link_flow.h).
inline constexpr std::uint64_t kLinkQueueUs = 100'000;
/// After this much silence, a node is dialled anew on each tick, beside its connections. TCP
/// doubles its pauses, and would notice the end of an outage only after as long again.
inline constexpr std::uint64_t kRedialUs = 1'000'000;
/// When two processes claim the same node id, the earlier one counts as alive if it has answered
/// within this time.
inline constexpr std::uint64_t kAnsweredRecentlyUs = 500'000;
/// A connection is closed after this long without an answer.
inline constexpr std::uint64_t kConnectionSilenceUs = 5'000'000;
/// The time limit for setting up both connections (control and bulk) to another node. It also
/// limits the setup of an incoming connection.
inline constexpr std::uint64_t kConnectUs = 3'000'000;
inline constexpr std::uint64_t kAcceptAgainMs = 100;
/// A stopping node waits up to this long for its last frames to be sent.
inline constexpr std::uint64_t kFarewellUs = 1'000'000;
/// The interval at which domain names are resolved again.
inline constexpr std::uint64_t kResolveUs = 5'000'000;
/// Delays before an address is dialled again (gossip/address_book.h). The normal backoff grows from
/// kCallAgainUs to kCallAgainMaxUs. kCallRefusedUs applies if the peer refused this node, and
/// kCallItselfUs if the address turned out to be this node's own. These two are long, because a
/// quick retry would not help.
inline constexpr std::uint64_t kCallAgainUs = 50'000;
inline constexpr std::uint64_t kCallAgainMaxUs = 2'000'000;
inline constexpr std::uint64_t kCallRefusedUs = 5'000'000;
inline constexpr std::uint64_t kCallItselfUs = 60'000'000;
inline constexpr std::uint64_t kForgetAddressUs = 3'600'000'000;
/// A starting node adopts the time of the others if its own differs by more than this.
inline constexpr std::uint64_t kMaxClockDifferenceMs = 500;
/// A start believes this much time since the newest stamp without a witness. These three are in
/// node time, which `cluster.time_scale` does not slow down (mqtt/node/start_clock.h).
inline constexpr std::uint64_t kBelievedGapMs = 30 * kDayMs;
/// Wall clocks witness each other within this distance; they drift while their machines are off.
inline constexpr std::uint64_t kClocksAgreeMs = 3'600'000;
/// The dist range gets a stamp at least this often, so that idle time is not taken for a gap.
inline constexpr std::uint64_t kIdleStampMs = 3'600'000;

// -- Node time while a node runs (gossip/node_time.h, balancers/cluster/clocks.h)

/// Node time is corrected this often, by at most kSlewPercent of the time that has passed.
inline constexpr std::uint64_t kClockSpanUs = 100'000;
inline constexpr std::uint64_t kSlewPercent = 2;
/// If no thread reads the time for this long, the time since boot has jumped.
inline constexpr std::uint64_t kClockJumpUs = 1'000'000;
/// After a jump, a node waits up to this long for the voters' verdict before it acts again.
inline constexpr std::uint64_t kAwaitVerdictUs = 2'000'000;
/// A jump counts if a majority of the voters has it within this time.
inline constexpr std::uint64_t kShareJumpUs = 10'000'000;
/// A node compares its clocks with the voters' this often; while they differ, more often.
inline constexpr std::uint64_t kCompareClocksUs = 5'000'000;
inline constexpr std::uint64_t kCompareAgainUs = 1'000'000;

// -- Relays through a third node (gossip/relay_path.h)

/// After this much silence, a direct link is in doubt, and the node begins to look for a relay.
inline constexpr std::uint64_t kRelayDoubtUs = 260'000;
inline constexpr std::uint64_t kRelayBrokenUs = 400'000;
inline constexpr std::uint64_t kRelayBrokenMaxUs = 1'200'000;
inline constexpr std::uint64_t kRelayStableUs = 30'000'000;
inline constexpr std::uint64_t kRelayAskUs = 100'000;
inline constexpr std::uint64_t kRelayFreshUs = 1'000'000;
inline constexpr std::uint64_t kRelayTiredUs = 5'000'000;
inline constexpr std::uint64_t kRelayAskRarelyUs = 1'000'000;
/// Lost frames are reported at most this often. Each report makes senders repeat all frames in
/// flight, which must not swamp an overloaded relay.
inline constexpr std::uint64_t kRelayRepeatUs = 500'000;

// -- Members and balancers

/// The tick interval of the cluster core and of a node's lifecycle.
inline constexpr std::uint64_t kClusterTickMs = 200;
inline constexpr std::uint64_t kIntroduceUs = 1'000'000;
inline constexpr std::uint64_t kGossipRoundUs = 500'000;
/// A stopping node keeps voting in Raft for at least this long. If several nodes stop at once, this
/// gives them time to learn of each other's shutdown and to detach their sessions.
inline constexpr std::uint64_t kLeaveUs = 6 * kGossipRoundUs;
/// A node reports a peer as alive for this long after it last heard from the peer.
inline constexpr std::uint64_t kHeardUs = 1'000'000;
/// A node counts as dead once no other node has heard from it for kDeadUs. It is forgotten after
/// kForgetNodeUs.
inline constexpr std::uint64_t kDeadUs = 4'000'000;
inline constexpr std::uint64_t kForgetNodeUs = 7 * 24 * 3'600'000'000ULL;
/// When a node decides whether to found a cluster, it ignores other nodes' answers that are older
/// than this.
inline constexpr std::uint64_t kFoundingAnswerUs = 5'000'000;
/// A node that may found a cluster by itself first waits this long for an existing cluster to
/// connect to it.
inline constexpr std::uint64_t kWaitForCallUs = 10'000'000;
/// A start that lacks a name, an address or a disk tries again after this long. While it waits for
/// the same thing, it reminds the log at the longer interval. Neither is scaled.
inline constexpr std::uint64_t kStartAgainUs = 1'000'000;
inline constexpr std::uint64_t kRemindOfStartUs = 120'000'000;
/// A node reports "not ready" once it has had no lease for this long, or once most inbox ranges
/// have had no leader for this long.
inline constexpr std::uint64_t kUnreadyUs = 3'000'000;
/// After this time, a new cluster serves even if its ranges still have too few voters.
inline constexpr std::uint64_t kWaitForVotersUs = 10'000'000;
inline constexpr std::uint64_t kBalanceUs = 1'000'000;
/// A balancer acts only after the reason has persisted for some time:
/// * kMoveLeaderUs before it moves a leader.
/// * kSplitUs before it splits a range.
/// * kUnreachableUs before it removes a member whose store has lost the replica.
/// * kRedundantUs before it checks whether an unlisted replica has been removed.
inline constexpr std::uint64_t kMoveLeaderUs = 2'000'000;
inline constexpr std::uint64_t kSplitUs = 10'000'000;
inline constexpr std::uint64_t kUnreachableUs = 15'000'000;
inline constexpr std::uint64_t kRedundantUs = 5'000'000;
/// The first and the longest delay before a balancer repeats a command (balancers/pace.h).
inline constexpr std::uint64_t kBalanceAgainUs = 5'000'000;
inline constexpr std::uint64_t kBalanceAgainMaxUs = 600'000'000;
/// A dead voter is replaced by an existing learner after kToLearnerUs. If the range has no learner,
/// a new replica is created after kToNewCopyUs.
inline constexpr std::uint64_t kToLearnerUs = 10'000'000;
inline constexpr std::uint64_t kToNewCopyUs = 300'000'000;
/// A silent edge node loses its replicas after this long, and is then forgotten.
inline constexpr std::uint64_t kForgetEdgeUs = 30'000'000;
/// A starting node waits up to this long for direct links to the voters before it reports ready.
/// DNS caches keep the old address of a restarted node for about half as long.
inline constexpr std::uint64_t kAwaitLinksUs = 60'000'000;
/// Once a removed node has given up its last replica, it has this long to close its clients and
/// connections.
inline constexpr std::uint64_t kPartingUs = 10'000'000;
/// A node increments a counter in its data directory at this interval. The counter reveals when a
/// node starts from an outdated copy of the directory (gossip/counters.h).
inline constexpr std::uint64_t kCountDirectoryUs = 60'000'000;
/// An operator's query waits up to this long for the answers of all nodes.
inline constexpr std::uint64_t kGatherUs = 3'000'000;
/// After a restore, timestamps start this far beyond the newest one in the backup. Otherwise the
/// cluster could reuse a timestamp that a node with a fast clock had already issued.
inline constexpr std::uint64_t kRestoreAheadUs = 1'000'000;

// -- Relations

inline constexpr std::uint64_t kTickUs = kTickMs * 1000;
inline constexpr std::uint64_t kElectionUs = kElectionTicks * kTickUs;
/// The longest silence of a healthy idle node: one tick of an idle network, plus the time for the
/// answer.
inline constexpr std::uint64_t kIdleSilenceUs = (kIdleNetworkMs + kNetworkTickMs) * 1000;

static_assert(kElectionTicks >= 5 * kHeartbeatTicks, "a few lost heartbeats start no election");
static_assert(kDisconnectTicks < kElectionTicks, "a broken connection is the faster sign");
static_assert(kIdleNetworkMs == 2 * kNetworkTickMs, "idle stores and networks wake together");
static_assert(kIdleAloneMs % kTickMs == 0 && kIdleInClusterMs % kTickMs == 0, "all keep one beat");
static_assert(2 * kIdleNetworkMs * 1000 < kElectionUs,
              "a heartbeat that waits at both ends starts no election");
static_assert(kLeaseMarginUs > 2 * kIdleNetworkMs * 1000,
              "a report that waits at both ends arrives before the lease ends");
static_assert(kLeaseMarginUs + kLeaseReportTicks * kTickUs + kIdleSilenceUs < kServeLeaseUs,
              "a lease that was renewed between idle nodes is above the margin");
static_assert(kServeLeaseUs + 2 * kElectionUs < kLivenessUs, "an election ends no liveness epoch");
static_assert(kRenewUs + 4 * kIdleNetworkMs * 1000 < kLivenessUs / 2, "idle nodes renew in time");
static_assert(kIdleNetworkMs * 1000 < kLedgerStandstillUs, "an idle tick is no standstill");
static_assert(kHoldFramesMs * 1000 < kStuckUs, "a node that holds frames back is not stuck");
static_assert(kLivenessUs < kSendClientsAwayMs * 1000 && kUnreadyUs < kSendClientsAwayMs * 1000,
              "clients are sent away when their sessions are free, and not back to the same node");
static_assert(kIdleSilenceUs < kSilentUs && kIdleSilenceUs < kStalledPeerUs &&
                  kIdleSilenceUs < kRelayBrokenUs && kIdleSilenceUs < kHeardUs,
              "an idle node is not taken for a silent one");
static_assert(kStalledPeerUs < kRequestTimeoutUs && kRequestTimeoutUs < kPassedOnMs * 1000,
              "a store notices a stalled node before a router does, and forgets requests last");
static_assert(2 * kElectionUs < kHandOverMs * 1000 &&
                  (kHandOverMs + kStayForGossipMs) * 1000 < kAwaitHandOverUs,
              "a hand-over outlasts an election, and the node waits for its stores");
static_assert(2 * kGossipRoundUs <= kStayForGossipMs * 1000 && kStayForGossipMs < kLeaderChangeMs,
              "a former leader passes messages on until all nodes know the new one");
static_assert(kSnapshotRetryUs < kSnapshotIdleUs && kSnapshotIdleUs < kSnapshotGiveUpUs,
              "a sender repeats before the receiver drops a snapshot");
static_assert(kPingBulkUs < kConnectionSilenceUs, "a quiet connection is pinged before it ends");
static_assert(kLivenessUs < kHeardUs + kDeadUs && kDeadUs < kToLearnerUs &&
                  kToLearnerUs < kToNewCopyUs,
              "the costlier a reaction to a silent node, the later it comes");
static_assert(kIntroduceUs < kFoundingAnswerUs && kCallAgainMaxUs < kWaitForCallUs,
              "a node that is up is heard before another one founds a cluster");
static_assert(kStreamWaitMs + 2 * kReviewReadsMs < kPassedOnMs, "a read that waits is not lost");
static_assert(4 * kClusterTickMs * 1000 < kClockJumpUs, "an idle node sees no jump");
static_assert(kCompareClocksUs * kSlewPercent / 100 < kMaxClockDifferenceMs * 1000,
              "clocks that drift stay close between two comparisons");
static_assert(kRestoreAheadUs >= 2 * kMaxClockDifferenceMs * 1000, "clocks differ both ways");

}  // namespace skald::timing
