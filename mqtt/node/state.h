// Where a node is in its lifecycle (lifecycle.h): the snapshot that its other threads read.
//
// A pure value of eight bytes, so it is read without a lock.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "mqtt/broker/connections/drain.h"

namespace skald::node {

/// In the order in which a node goes through them. To be drained and to be without a lease are
/// conditions of a node that serves: both can hold at once.
enum class Phase : std::uint8_t {
  joining,             ///< it does not know its cluster yet
  opening,             ///< its data directory
  waiting_for_ranges,  ///< for their leaders and leases
  ending_last_epoch,   ///< in every range
  waiting_for_voters,  ///< so that an ack survives the loss of a node
  removed,             ///< by an operator: it waits for ever
  opening_listeners,
  serving,
  handing_over,     ///< it stops: other nodes are to lead its ranges
  closing_clients,  ///< their sessions detach
};

/// As far as the cluster goes. A rolling update waits for `ready` before it stops the next node.
enum class Readiness : std::uint8_t {
  ready,
  lacks_seats,  ///< see landscape::NodeStatus::has_its_seats; no timeout ends this
  no_lease,     ///< for timing::kUnreadyUs
  no_leaders,   ///< of most inbox ranges, likewise
};

struct State {
  Phase phase = Phase::joining;
  Readiness readiness = Readiness::ready;
  /// A store that has nothing makes its first ranges. Otherwise it waits for replicas from others.
  bool founds : 1 = false;
  /// The disk refuses writes, or has little room left: nothing is taken that would have to be kept.
  bool disk_full : 1 = false;
  /// The disk refuses writes, or the node stops without a majority. Nothing waits for a commit.
  bool cannot_commit : 1 = false;
  /// It is told to stop, and drains itself first.
  bool is_leaving : 1 = false;
  std::uint32_t drain_rate = broker::Drain::kOff;  ///< see broker::Drain::set()

  /// The actors of stores, and of loops, exist.
  bool has_stores() const { return phase > Phase::opening; }
  bool has_loops() const { return phase >= Phase::serving; }
  /// False: a publish that another node sends here is for an earlier liveness epoch.
  bool has_epoch() const { return phase >= Phase::ending_last_epoch; }
  bool is_drained() const { return drain_rate != broker::Drain::kOff; }
};

/// Why a node that has loops should get no new clients, in words for operators; empty: it should.
std::vector<std::string> why_not_ready(const State& state);

}  // namespace skald::node
