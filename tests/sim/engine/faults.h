// The kinds of faults that the simulator injects, and the faults to leave out when a failing run is
// minimised.
#pragma once

#include <array>
#include <cstdint>
#include <initializer_list>
#include <set>
#include <string>

#include "config/base/random.h"
#include "tests/sim/engine/scheduler.h"

namespace skald::sim {

enum class Fault : std::uint8_t {
  kCrash,
  kPause,
  kPartition,
  kReset,
  kNetwork,  ///< loss, duplication, slow messages
  kDiskSlow,
  kDiskStall,
  kDiskFailure,  ///< EIO: the failed sync has written either nothing or everything
  kDiskFull,     ///< ENOSPC: nothing is written until there is space again
  kDataFailure,  ///< the data engine's write or flush fails
  kDrift,        ///< clocks run 1 % fast or slow; wall clocks are wrong, and jump at restarts
  kMembership,
  kTransfer,
  kSplit,
  kSnapshot,  ///< logs are truncated early, and senders may not learn how a snapshot ended
  kDamage,    ///< a chunk of a snapshot arrives damaged
  kDiscard,   ///< a snapshot finds no room, so the replica discards its data
};
inline constexpr std::size_t kFaultKinds = 17;
using FaultSet = std::array<bool, kFaultKinds>;

const char* name_of(Fault fault);
/// Looks up a fault by name, and stores it in `fault`. Returns false if the name is unknown.
bool find_fault(const std::string& name, Fault& fault);

/// The faults to leave out when a failing run is minimised. A "strike" is one injected fault. A
/// skipped strike still uses up its number and its random values, so the other strikes stay the
/// same.
struct Reduction {
  FaultSet without{};
  std::uint64_t strikes_max = ~std::uint64_t{0};  ///< strikes from this number on are skipped
  std::set<std::uint64_t> skip;                   ///< numbers of further strikes to skip
  Micros safety = 0;  ///< length of the phase with faults; 0: the seed decides

  bool allows(std::uint64_t strike) const { return strike < strikes_max && !skip.contains(strike); }
};

/// Formats the reduction as command-line options.
std::string describe(const Reduction& less);

/// Returns a random element of `choices`.
template <class T>
T pick(Random& random, std::initializer_list<T> choices) {
  return *(choices.begin() + random.below(choices.size()));
}

}  // namespace skald::sim
