#include "gossip/pairing.h"

#include "config/base/assert.h"

namespace skald::gossip {

void Pairing::call(std::uint64_t pair) {
  SKALD_ASSERT(is_idle() && pair != 0);
  calling_ = pair;
}

bool Pairing::answered(std::uint64_t pair) {
  if (calling_ != pair) return false;
  calling_ = 0;
  pair_ = pair;
  ours_ = true;
  return true;
}

bool Pairing::called(std::uint64_t pair) {
  if (calling_ != 0 && goes_first_) return false;
  // A node dials us only when it has no connections to us. If we still have some, the outcome
  // depends on who opened them:
  // * The other node did. It must have lost them since, so replace them.
  // * We did. This request may be older than our connections, so keep them. If they are really
  //   broken, our pings will detect that.
  if (pair_ != 0 && ours_) return false;
  calling_ = 0;
  pair_ = pair;
  return true;
}

void Pairing::lost(std::uint64_t pair) {
  if (calling_ == pair) calling_ = 0;
  if (pair_ != pair) return;
  pair_ = 0;
  ours_ = false;
}

}  // namespace skald::gossip
