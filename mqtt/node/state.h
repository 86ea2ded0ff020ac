// A snapshot of the node's lifecycle state (lifecycle.h), for other threads to read.
//
// State is only eight bytes, so other threads can read it atomically, without a lock.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "mqtt/broker/connections/drain.h"

namespace skald::node {

/// The phases, in the order in which a node goes through them. Being drained and lacking a lease
/// are not phases, because both can apply to a serving node at once.
enum class Phase : std::uint8_t {
  joining,             ///< the node does not know its cluster yet
  opening,             ///< opening its data directory
  waiting_for_ranges,  ///< waiting for the ranges to have leaders and leases
  ending_last_epoch,   ///< ending its previous liveness epoch in every range
  /// Waiting until the ranges have enough voters for an acked message to survive the loss of a
  /// node, or until timing::kWaitForVotersUs has passed.
  waiting_for_voters,
  removed,  ///< removed by an operator: the node waits for ever
  opening_listeners,
  /// For one tick at most. The first leases are a round trip away; clients would wait longer.
  waiting_for_lease,
  serving,
  handing_over,     ///< stopping: passes the leadership of its ranges to other nodes
  closing_clients,  ///< closing connections and detaching their sessions
};

/// The cluster-related readiness of a node. A rolling update waits for `ready` before it stops the
/// next node.
enum class Readiness : std::uint8_t {
  ready,
  /// The node waits, without a timeout, to become a voter and for its replicas to catch up
  /// (landscape::NodeStatus::has_its_seats).
  lacks_seats,
  no_lease,    ///< a lease has been missing for timing::kUnreadyUs
  no_leaders,  ///< most inbox ranges have had no leader for timing::kUnreadyUs
};

struct State {
  Phase phase = Phase::joining;
  Readiness readiness = Readiness::ready;
  /// If true, an empty store creates the cluster's first ranges. If false, it waits to receive
  /// replicas from other nodes.
  bool founds : 1 = false;
  /// The disk refuses writes or has reached its reserve.
  bool disk_full : 1 = false;
  /// True if nothing should wait for a commit. That is the case while the disk refuses writes. It
  /// is also the case while a cluster node closes its clients, once its liveness epoch has ended or
  /// it has waited for timing::kAwaitCommitsUs.
  bool cannot_commit : 1 = false;
  /// The node was told to stop, and drains itself first.
  bool is_leaving : 1 = false;
  /// It drains itself, because its disk hangs or is damaged.
  bool has_bad_disk : 1 = false;
  /// The wall clock may be far off: nothing may be deleted or given an end by it.
  bool clock_in_doubt : 1 = false;
  /// One reason for that; see StartClock::has_uncounted_gap().
  bool has_uncounted_gap : 1 = false;
  std::uint32_t drain_rate = broker::Drain::kOff;  ///< see broker::Drain::set()

  /// has_stores() is true if the store actors exist, and has_loops() if the loops run.
  bool has_stores() const { return phase > Phase::opening; }
  bool has_loops() const { return phase >= Phase::serving; }
  /// True once the node has begun its current liveness epoch. Before that, any publish from another
  /// node is addressed to an earlier epoch.
  bool has_epoch() const { return phase >= Phase::ending_last_epoch; }
  bool is_drained() const { return drain_rate != broker::Drain::kOff; }
  /// The state that loops and probes go by; see cluster::Ready::sheds_clients.
  State with_bad_disk(bool sheds_clients) const {
    constexpr std::uint32_t kClientsPerS = 1000;
    State state = *this;
    state.has_bad_disk = sheds_clients && !is_leaving;
    if (state.has_bad_disk) state.drain_rate = kClientsPerS;
    return state;
  }
  /// The reason for the drain, for operators.
  const char* why_drained() const {
    return is_leaving     ? "this node is stopping"
           : has_bad_disk ? "the disk of this node hangs, or is damaged"
                          : "an operator is draining this node";
  }
  broker::Drain::Cause drain_cause() const {
    using enum broker::Drain::Cause;
    return is_leaving ? stop : has_bad_disk ? disk : command;
  }
  /// True if the other nodes store only what this one has room for (tenant::StorageBudgets).
  bool limits_room() const { return !is_drained() && !cannot_commit && phase != Phase::removed; }
};

/// The reasons why the node should not get new clients, worded for operators. Empty if the node is
/// ready. Meant for a node whose loops are running.
std::vector<std::string> why_not_ready(const State& state);

}  // namespace skald::node
