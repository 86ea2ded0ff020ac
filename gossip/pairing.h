// Decides which connections to keep when two nodes dial each other.
//
// A pair is the two connections (control and bulk) that one node has dialled. The dialler chooses
// the pair's id. Each node holds one Pairing for each other node, and both settle on the same pair
// whatever the order of dials, answers and failures. If both dial at once, the node with the
// smaller id wins.
#pragma once

#include <cstdint>

#include "config/base/ids.h"

namespace skald::gossip {

class Pairing {
 public:
  Pairing(NodeId us, NodeId them) : goes_first_(us < them) {}

  /// True if we have no connections to the node and are not dialling it.
  bool is_idle() const { return pair_ == 0 && calling_ == 0; }
  /// The id of the current pair of connections (control and bulk); 0 if there is none.
  std::uint64_t pair() const { return pair_; }

  /// Records that we are dialling the other node, to open connections with the id `pair`. Requires:
  /// is_idle().
  void call(std::uint64_t pair);
  /// Call this when the other node accepts our connection. Returns false if we have accepted a
  /// connection from it meanwhile; ours must then be dropped.
  bool answered(std::uint64_t pair);
  /// Call this when the other node dials us. Returns true if its connections, with the id `pair`,
  /// are to be kept; they then replace any previous ones.
  bool called(std::uint64_t pair);
  /// Records that the connections with the id `pair` have broken, or that our attempt to open them
  /// failed or was refused.
  void lost(std::uint64_t pair);

 private:
  bool goes_first_;
  std::uint64_t calling_ = 0;
  std::uint64_t pair_ = 0;
  bool ours_ = false;  // true if this node opened the current connections
};

}  // namespace skald::gossip
