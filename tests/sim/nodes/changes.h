// The membership changes that the `members` simulation chooses from. As in a rolling update, a
// change is complete when all nodes are ready.
#pragma once

#include "tests/sim/nodes/operator.h"

namespace skald::sim {

enum class Change : std::uint8_t {
  kJoin,
  kRestart,       ///< restarts a node, sometimes after draining it
  kMove,          ///< restarts a node with the same disk at another address
  kEmptyDisk,     ///< replaces a node with a blank one at the same address
  kOtherMachine,  ///< replaces a node with a blank one at another address
  kOldDisk,       ///< restores an outdated copy of the disk, which the node must set aside
  kRemove,        ///< removes a node, which may be up or down
  kMixReleases,   ///< nodes change to the next release and back; the level must not be raised
  kUpgrade,       ///< the remaining nodes get the next release
  kRaiseLevel,    ///< raises the data format level; follows kUpgrade
  kGrow,          ///< grows to up to nine nodes at once; one of them crashes while replicas move
  kShrink,        ///< removes nodes down to three or more, without a pause for the moves
  kEdges,         ///< edge nodes join, and die together
  kVoters,        ///< changes the number of inbox voters, and back
  kRot,           ///< the disk of a node rots, while it runs or is down
  kRotTwice,      ///< the same, while another node has a bit that nobody reads
};
/// Random changes are drawn only from the first kChanges values of Change.
inline constexpr std::size_t kChanges = 7;
const char* name_of(Change change);

/// Carries out the change, and waits until all nodes are ready. If the cluster is too small for the
/// change, adds a node instead. If it is too large for another node to join, removes one instead.
void make(Change change, Operator& by, Random& random);

}  // namespace skald::sim
