// The parameters that a seed chooses for simulating one Raft group: size, timing, faults and
// workload. Each seed also enables a random subset of the fault types (swarm testing).
#pragma once

#include <cstdint>
#include <string>

#include "config/base/random.h"
#include "kv/raft/options.h"
#include "tests/sim/engine/disk.h"
#include "tests/sim/engine/faults.h"
#include "tests/sim/engine/network.h"

namespace skald::sim {

struct GroupOptions {
  std::uint64_t seed = 0;
  std::uint32_t machines = 3;
  std::uint32_t voters = 3;  ///< machines 1 to `voters` form the first configuration
  Micros tick = 50 * kMillisecond;
  raft::Options raft;
  NetworkOptions network;
  DiskOptions disk;
  FaultSet faults{};
  Reduction less;

  Micros safety = 20 * kSecond;                 ///< length of the phase with faults
  Micros liveness = 600 * kSecond;              ///< time allowed for recovery after the faults end
  Micros fault_interval = 800 * kMillisecond;   ///< mean time between faults
  Micros propose_interval = 20 * kMillisecond;  ///< mean time between proposals
  std::size_t payload_max = 200;
  Micros apply_delay_max = 5 * kMillisecond;
  std::uint64_t log_cache = 100000;   ///< number of log entries cached in memory
  std::uint64_t compact_behind = 50;  ///< number of flushed entries that the log keeps

  bool has(Fault fault) const { return faults[static_cast<std::size_t>(fault)]; }
};

GroupOptions draw_options(std::uint64_t seed);
/// Chooses random timeouts and limits for a Raft group. A limit may be as small as one entry.
raft::Options draw_raft(Random& random);
/// Options for three healthy machines with 1 ms latency and the default timeouts. If `streams` is
/// false, machines are not notified of broken connections.
GroupOptions default_options(std::uint64_t seed, bool streams);
/// Removes the faults that `less` names.
void reduce(GroupOptions& options, const Reduction& less);
std::string describe(const GroupOptions& options);

}  // namespace skald::sim
