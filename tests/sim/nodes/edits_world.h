// Operators edit the same queues, streams, sinks, users, roles and limits at once, through
// different nodes, while nodes crash, freeze and are cut off. After each burst of edits it checks:
// * A key has the value of an edit that was not refused, and that no accepted edit has followed.
//   An edit without an answer, or whose refusal leaves a doubt, may take effect at any time.
// * A counter, which operators read and then raise with `seen`, has lost no accepted increment.
// * No user has a role that does not exist, although roles are deleted while they are given.
//
// From seed 90,000,000 on, the operators are careless: they write back all keys of a queue as they
// have read them (odd seeds), or leave out `seen`. Such a run fails unless the checker notices.
#pragma once

#include "tests/sim/nodes/roaming.h"

namespace skald::sim {

Outcome run_edits(const ShopOptions& options, bool loud);

}  // namespace skald::sim
