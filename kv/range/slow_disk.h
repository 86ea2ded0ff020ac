// Tells whether the disk of one replica is slow, compared with those of the others.
//
// It times one log entry at a time, counting the ticks until the entry is synced locally and until
// it is committed. If the commit comes first, a quorum of other replicas was faster. A sync is slow
// if it takes ten times as long as the commit, and more than one tick longer. The disk is slow once
// this has gone on for timing::kSlowDiskTicks.
//
// A pure value, owned by a Range. Balancers move leaderships away from slow disks.
#pragma once

#include <cstdint>

#include "kv/raft/types.h"

namespace skald::range {

class SlowDisk {
 public:
  /// Call this on every tick with the replica's current Raft indexes.
  void tick(raft::Index last, raft::Index stable, raft::Index commit);
  bool is_slow() const;

 private:
  raft::Index followed_ = 0;
  bool is_following_ = false;
  std::uint32_t own_ticks_ = 0;
  std::uint32_t quorum_ticks_ = 0;
  std::uint64_t ticks_ = 0;
  std::uint64_t first_slow_ = 0;  // the tick at which the streak of slow entries began; 0: none
  std::uint64_t last_slow_ = 0;
};

}  // namespace skald::range
