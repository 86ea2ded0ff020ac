#include "kv/range/slow_disk.h"

#include "kv/timing.h"

namespace skald::range {

void SlowDisk::tick(raft::Index last, raft::Index stable, raft::Index commit) {
  ++ticks_;
  if (ticks_ - last_slow_ > timing::kForgetSlowDiskTicks) first_slow_ = 0;
  if (is_following_) {
    ++own_ticks_;
  } else {
    if (last == followed_) return;
    followed_ = last;
    own_ticks_ = quorum_ticks_ = 0;
  }
  is_following_ = stable < followed_ && followed_ <= last;
  if (is_following_) {
    if (commit < followed_) quorum_ticks_ = own_ticks_;
  } else if (own_ticks_ <= quorum_ticks_ + 1) {
    first_slow_ = 0;
  } else if (own_ticks_ >= 10 * quorum_ticks_) {
    if (first_slow_ == 0) first_slow_ = ticks_ - own_ticks_;
    last_slow_ = ticks_;
  }
}

bool SlowDisk::is_slow() const {
  return first_slow_ != 0 && last_slow_ - first_slow_ >= timing::kSlowDiskTicks;
}

}  // namespace skald::range
