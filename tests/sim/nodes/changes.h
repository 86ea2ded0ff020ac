// The membership changes that the `members` simulation chooses from. As in a rolling update, a
// change is complete when all nodes are ready.
#pragma once

#include "tests/sim/nodes/operator.h"

namespace skald::sim {

enum class Change : std::uint8_t {
  kJoin,
  kRestart,       ///< restarts a node, sometimes after draining it
  kMove,          ///< the same disk at another address
  kEmptyDisk,     ///< an empty disk at the same address
  kOtherMachine,  ///< an empty disk at another address
  kOldDisk,       ///< restores an outdated copy of the disk, which the node must refuse
  kRemove,        ///< removes a node, which may be up or down
  kMixReleases,   ///< nodes change to the next release and back; the level must not be raised
  kUpgrade,       ///< the remaining nodes get the next release
  kRaiseLevel,    ///< raises the data format level; follows kUpgrade
};
/// Random changes are drawn only from the first kChanges values of Change.
inline constexpr std::size_t kChanges = 7;
const char* name_of(Change change);

/// Carries out the change. If it would lose data or leave too few nodes, adds a node instead.
void make(Change change, Operator& by, Random& random);

}  // namespace skald::sim
